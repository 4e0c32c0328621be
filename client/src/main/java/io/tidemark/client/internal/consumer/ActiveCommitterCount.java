package io.tidemark.client.internal.consumer;

/**
 * Counts the stream stages that commit one consumer's offsets. A cancelled source cannot tell by
 * itself whether commits will follow: they do after {@code take}, but not after a kill switch at
 * the stream's end. Thread-safe.
 */
public final class ActiveCommitterCount {
  private int running;
  private boolean haveEnded;

  public synchronized void add(int stages) {
    running += stages;
    haveEnded = running == 0;
  }

  /** False if there never was one, since the application may commit by itself. */
  public synchronized boolean haveEnded() {
    return haveEnded;
  }
}
