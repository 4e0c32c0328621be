package io.tidemark.client;

/**
 * Counts the stream stages that commit one consumer's offsets. A cancelled source cannot tell by
 * itself whether commits will follow: they do after {@code take}, but not after a kill switch at
 * the stream's end. Thread-safe.
 */
final class Committers {
  private int running;
  private boolean haveEnded;

  synchronized void add(int stages) {
    running += stages;
    haveEnded = running == 0;
  }

  /** False if there never was one, since the application may commit by itself. */
  synchronized boolean haveEnded() {
    return haveEnded;
  }
}
