package io.tidemark.interop;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Predicate;

/** Waits for conditions, long enough for a busy machine. */
final class Await {
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private Await() {}

  /** Returns the first value that is as wanted. A look that throws is repeated. */
  static <T> T until(String what, Callable<T> look, Predicate<T> condition)
      throws InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    Object last = null;
    while (System.nanoTime() < deadline) {
      try {
        T found = look.call();
        if (condition.test(found)) {
          return found;
        }
        last = found;
      } catch (Exception e) {
        last = e;
      }
      Thread.sleep(200);
    }
    throw new AssertionError(
        "%s: not within %s; last seen: %.3000s".formatted(what, TIMEOUT, last));
  }
}
