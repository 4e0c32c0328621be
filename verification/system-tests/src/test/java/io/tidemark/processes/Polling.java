package io.tidemark.processes;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Awaitility's settings for tests with processes. The limits are long enough for a busy machine.
 */
public final class Polling {
  public static final Duration TIMEOUT = Duration.ofMinutes(3);

  private Polling() {}

  /** Checks at once, and on the test's thread, so that conditions may use the test's state. */
  public static ConditionFactory await(String what, Duration timeout) {
    return Awaitility.await(what)
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(50))
        .atMost(timeout);
  }

  /** Returns the first value that meets the condition. A call that throws is repeated. */
  public static <T> T until(String what, Callable<T> source, Predicate<T> condition) {
    return await(what, TIMEOUT)
        .pollInterval(Duration.ofMillis(200))
        .ignoreExceptionsInstanceOf(Exception.class)
        .until(source, condition);
  }

  /** Waits until a text from a server, which may not listen yet, contains another. */
  public static void untilContains(Callable<String> source, String expected) {
    await("a text with '" + expected + "'", Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(100))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(source, text -> text.contains(expected));
  }
}
