package io.tidemark.internal.entityjournal.state;

/**
 * Estimates how many bytes of a journal partition are superseded revisions of durable states, so
 * that log compaction can start when it is worthwhile.
 *
 * <p>An outbox forbids compaction beyond the offset up to which it has published. Superseded bytes
 * are reported only once they lie below that offset. If they were reported earlier, they would
 * trigger a compaction that cannot remove them, and would not trigger another one later.
 */
final class ObsoleteRevisionEstimator {
  /** The estimated bytes of the revisions that were superseded by records below an offset. */
  private record Count(long endOffset, long bytes) {}

  private Count total = new Count(0, 0);

  /**
   * The count to report next. It stays fixed until the limit reaches it, because under load the
   * limit never catches up with the newest record.
   */
  private Count nextToReport = total;

  private long reportedBytes;

  /** Records that the durable state at this offset supersedes a revision of about this size. */
  void add(long offset, int bytes) {
    total = new Count(offset + 1, total.bytes() + bytes);
  }

  /**
   * Returns the total of superseded bytes so far that are known to lie below the offset up to which
   * compaction may run.
   */
  long reportBytesBelow(long compactionLimit) {
    if (nextToReport.endOffset() <= compactionLimit) {
      reportedBytes = (total.endOffset() <= compactionLimit ? total : nextToReport).bytes();
      nextToReport = total;
    }
    return reportedBytes;
  }
}
