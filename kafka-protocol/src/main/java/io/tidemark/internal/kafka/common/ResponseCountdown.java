package io.tidemark.internal.kafka.common;

import java.util.concurrent.atomic.AtomicInteger;

/** Runs something when the last of several answers has come. For any threads. */
public final class ResponseCountdown {
  private final AtomicInteger left;
  private final Runnable last;

  /**
   * @param answers how many are expected; at 0 it runs at once
   */
  public ResponseCountdown(int answers, Runnable last) {
    // One more is the constructor's: it makes the case of no answers the same as the others.
    this.left = new AtomicInteger(answers + 1);
    this.last = last;
    answered();
  }

  public void answered() {
    if (left.decrementAndGet() == 0) {
      last.run();
    }
  }
}
