package io.tidemark.internal.partition.compaction;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.FetchResponse.Archived;

/**
 * Tells log compaction how far the partition has been uploaded to the backup store. A backup needs
 * the records as they were written, so compaction normally stays below that offset. Followers
 * observe the limit too, because they may have to continue the uploads after a failover.
 *
 * @param archived the offsets up to which the leader has uploaded the log
 * @param uploadIntervalMs the time between the leader's uploads; 0 on a follower, which does not
 *     upload. It limits the wait for an upload when compaction is urgent, because an operator has
 *     requested it or disk space is short
 * @param isUploadingBase whether the leader is uploading a full copy of its compacted log. Another
 *     compaction run would force that upload to start again
 */
public record UploadCompactionLimit(
    Archived archived, long uploadIntervalMs, boolean isUploadingBase) {
  static final UploadCompactionLimit NONE = new UploadCompactionLimit(Archived.NONE, 0, false);

  private static final long MAX_WAIT_MS = SECONDS.toMillis(10);

  /** Returns whether a pass up to this offset needs no further upload. */
  boolean allows(LogState log, long offset) {
    return archived.offset() >= Math.max(offset, log.compaction().highWatermark());
  }

  /**
   * Returns how long an urgent pass waits for an upload. The wait is limited so that data can be
   * erased even while the store is unreachable.
   */
  long waitNanos() {
    return MILLISECONDS.toNanos(Math.min(MAX_WAIT_MS, uploadIntervalMs));
  }
}
