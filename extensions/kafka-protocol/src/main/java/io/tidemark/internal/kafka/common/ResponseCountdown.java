package io.tidemark.internal.kafka.common;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs a callback once a given number of responses have arrived. A handler that splits a Kafka
 * request into concurrent internal requests, such as one per partition, uses it to send the
 * combined response. This class is thread-safe.
 */
public final class ResponseCountdown {
  private final AtomicInteger remaining;
  private final Runnable onAllAnswered;

  /**
   * Starts the countdown.
   *
   * @param answers the number of responses to wait for. If it is 0, the callback runs immediately
   */
  public ResponseCountdown(int answers, Runnable onAllAnswered) {
    // The constructor counts down once itself, so that zero responses need no special case.
    this.remaining = new AtomicInteger(answers + 1);
    this.onAllAnswered = onAllAnswered;
    answered();
  }

  /** Counts one response, and runs the callback if it was the last. */
  public void answered() {
    if (remaining.decrementAndGet() == 0) {
      onAllAnswered.run();
    }
  }
}
