package io.tidemark.replica;

import io.tidemark.log.LogState;
import io.tidemark.protocol.FetchResponse.Archived;
import io.tidemark.replication.ReplicaSettings;

/**
 * How uploads hold back the cleaner. A backup needs records as they were written, so a pass relies
 * only on uploaded ones. Followers do the same, because they may have to continue the uploads.
 *
 * @param uploadIntervalMs 0 on a follower, which cannot begin an upload
 */
record UploadLimit(Archived archived, long uploadIntervalMs, boolean isUploadingBase) {
  static final UploadLimit NONE = new UploadLimit(Archived.NONE, 0, false);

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
