package io.tidemark.client.internal.consumer;

/**
 * Counts the running stream stages that commit one consumer's offsets, so that a cancelled consumer
 * knows whether to wait for more commits before it leaves its group. This class is thread-safe.
 *
 * <p>The cancellation alone does not tell: commits still follow after a {@code take} in the middle
 * of the stream, but not after a kill switch at its end.
 */
public final class ActiveCommitterCount {
  private int runningCount;
  private boolean haveAllStopped;

  /** Adjusts the number of running stages, by 1 when a stage registers and by −1 when it stops. */
  public synchronized void add(int delta) {
    runningCount += delta;
    haveAllStopped = runningCount == 0;
  }

  /**
   * Returns whether all committing stages have stopped. The result is false if no stage ever ran,
   * because the application may be committing offsets directly.
   */
  public synchronized boolean haveAllStopped() {
    return haveAllStopped;
  }
}
