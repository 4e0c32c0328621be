package io.tidemark.internal.replica.compaction;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.FetchResponse.Archived;
import io.tidemark.internal.replication.ReplicaSettings;

/**
 * Tells log compaction how far the partition has been uploaded to the backup store. A backup needs
 * the records as they were written, so compaction normally stays below that offset. Followers
 * observe the limit too, because they may have to continue the uploads after a failover.
 *
 * @param uploadIntervalMs the time between the leader's uploads, which bounds how long an urgent
 *     compaction waits for the next upload; 0 on a follower, which does not upload
 */
public record UploadCompactionLimit(
    Archived archived, long uploadIntervalMs, boolean isUploadingBase) {
  static final UploadCompactionLimit NONE = new UploadCompactionLimit(Archived.NONE, 0, false);

  private static final long MAX_WAIT_MS = 10_000;

  /** Returns whether a pass up to this offset needs no further upload. */
  boolean allows(LogState log, long offset) {
    return archived.offset() >= Math.max(offset, log.cleaning().highWatermark());
  }

  /** How long an urgent pass waits for an upload. Erasing must also work without the store. */
  long waitNanos() {
    return Math.min(MAX_WAIT_MS, uploadIntervalMs) * ReplicaSettings.NANOS_PER_MS;
  }
}
