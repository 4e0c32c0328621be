package io.tidemark.entities.internal.reader;

/**
 * Decides whether the reader of a partition's new records pauses before its next read. Under load,
 * a pause lets many records share one read. But if each event is written only after the previous
 * one has been delivered, a pause collects nothing and delays every event.
 *
 * <p>The reader therefore pauses while pauses collect several records. After a few pauses that did
 * not, it skips more and more of them. It never skips all, because a steady stream of single
 * records shows only in a pause.
 */
final class TailReadPacer {
  /** Under a light load, a few pauses in a row collect too little by chance. */
  private static final int TOLERATED_USELESS_PAUSES = 2;

  private static final int MAX_SKIPPED_PAUSES = 128;

  /** How many pauses in a row have collected at most one record, up to the tolerated number. */
  private int uselessPauses = TOLERATED_USELESS_PAUSES;

  /** How many pauses are skipped after the next useless pause. */
  private int backoff = MAX_SKIPPED_PAUSES;

  private int pausesToSkip = MAX_SKIPPED_PAUSES;
  private boolean hasPaused;

  /**
   * Returns whether to pause after a page with this many records that has reached the log's end.
   */
  boolean pausesAfter(int records) {
    if (records > 1) {
      pausesToSkip = 0;
      if (hasPaused) {
        uselessPauses = 0;
        backoff = 1;
      }
    } else if (!hasPaused) {
      pausesToSkip--;
    } else if (uselessPauses < TOLERATED_USELESS_PAUSES) {
      uselessPauses++;
    } else {
      pausesToSkip = backoff;
      backoff = Math.min(MAX_SKIPPED_PAUSES, 2 * backoff);
    }
    hasPaused = pausesToSkip == 0;
    return hasPaused;
  }
}
