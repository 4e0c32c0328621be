package io.tidemark.testkit.internal.nodes;

import java.time.Duration;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Blocks a test until a polled value meets a condition, for example until all nodes are ready.
 * After a timeout, it fails with a message that includes the last value seen.
 */
public final class ConditionPoller {
  public static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final Duration PAUSE = Duration.ofMillis(20);

  private ConditionPoller() {}

  /**
   * Polls a value until it meets the condition, and returns that value.
   *
   * @param what names the awaited condition in the error message
   * @throws IllegalStateException after {@link #TIMEOUT}
   */
  public static <T> T until(String what, Supplier<T> ask, Predicate<T> condition) {
    return until(what, TIMEOUT, ask, condition);
  }

  public static <T> T until(
      String what, Duration timeout, Supplier<T> ask, Predicate<T> condition) {
    long start = System.nanoTime();
    while (true) {
      T found = ask.get();
      if (condition.test(found)) {
        return found;
      }
      if (System.nanoTime() - start > timeout.toNanos()) {
        throw new IllegalStateException(
            "Waited %s s for %s. Last seen: %s".formatted(timeout.toSeconds(), what, found));
      }
      try {
        // Poll less often over time, because polling takes CPU time away from starting nodes.
        long waited = Duration.ofNanos(System.nanoTime() - start).toMillis();
        Thread.sleep(PAUSE.toMillis() + waited / 50);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("Interrupted while waiting for " + what, e);
      }
    }
  }
}
