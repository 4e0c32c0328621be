package io.tidemark.internal.kafka.common;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs a callback once a given number of responses have arrived. A handler that splits a Kafka
 * request into concurrent internal requests, such as one per partition, uses it to send the
 * combined response. This class is thread-safe.
 */
public final class ResponseCountdown {
  private final AtomicInteger remaining;
  private final Runnable onComplete;

  /**
   * Starts the countdown.
   *
   * @param expectedResponses the number of responses to wait for. If it is 0, the callback runs
   *     immediately
   */
  public ResponseCountdown(int expectedResponses, Runnable onComplete) {
    // The constructor counts down once itself, so that zero responses need no special case.
    this.remaining = new AtomicInteger(expectedResponses + 1);
    this.onComplete = onComplete;
    countDown();
  }

  /** Counts one response, and runs the callback if it was the last. */
  public void countDown() {
    if (remaining.decrementAndGet() == 0) {
      onComplete.run();
    }
  }
}
