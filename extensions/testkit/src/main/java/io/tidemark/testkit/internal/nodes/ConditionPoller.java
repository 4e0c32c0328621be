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

  private static final Duration MIN_POLL_INTERVAL = Duration.ofMillis(20);

  private ConditionPoller() {}

  /**
   * Polls a value until it meets the condition, and returns that value.
   *
   * @param conditionName names the awaited condition in the error message
   * @throws IllegalStateException after {@link #TIMEOUT}
   */
  public static <T> T pollUntil(String conditionName, Supplier<T> source, Predicate<T> condition) {
    return pollUntil(conditionName, TIMEOUT, source, condition);
  }

  public static <T> T pollUntil(
      String conditionName, Duration timeout, Supplier<T> source, Predicate<T> condition) {
    long startNanos = System.nanoTime();
    while (true) {
      T value = source.get();
      if (condition.test(value)) {
        return value;
      }
      if (System.nanoTime() - startNanos > timeout.toNanos()) {
        throw new IllegalStateException(
            "Waited %s s for %s. Last seen: %s"
                .formatted(timeout.toSeconds(), conditionName, value));
      }
      try {
        // Poll less often over time, because polling takes CPU time away from starting nodes.
        long elapsedMs = Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
        Thread.sleep(MIN_POLL_INTERVAL.toMillis() + elapsedMs / 50);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("Interrupted while waiting for " + conditionName, e);
      }
    }
  }
}
