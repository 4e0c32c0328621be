package io.tidemark.example.life;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;

/** The pauses and the time limit of a loop that waits for a condition. */
final class PollingDeadline {
  /** Failed work is retried at least once a minute. */
  private static final Duration LIMIT = Duration.ofMinutes(2);

  private final long start = System.nanoTime();

  void waitFor(String what) throws InterruptedException {
    assertTrue(
        System.nanoTime() - start < LIMIT.toNanos(),
        "Waited %s s for %s".formatted(LIMIT.toSeconds(), what));
    Thread.sleep(700);
  }
}
