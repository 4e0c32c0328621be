package io.tidemark.internal.log.compaction;

import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordReader;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/**
 * The fixed inputs of one compaction pass over a replica's log: the state of the log when the pass
 * began, the offsets to compact, and the records that must be kept. The log keeps growing during a
 * pass, so all steps work from this plan to reach consistent decisions.
 *
 * @param endOffset the pass rewrites the offsets below it; not above the last stable offset
 * @param highWatermark an offset below which all records are committed, including the markers of
 *     all transactions before {@code endOffset}
 * @param retained the records that must stay
 * @param salt a new secret for hashing keys, so that producers cannot craft collisions
 * @param isLimitedByBackup whether the log has committed records above {@code highWatermark},
 *     because the pass must leave records alone until they have been uploaded to the backup store
 */
public record CompactionPassPlan(
    LogState log,
    long endOffset,
    long highWatermark,
    Retained retained,
    UUID salt,
    boolean isLimitedByBackup) {

  /**
   * The committed records that a pass must keep even if they are replaced or deleted.
   *
   * @param fromOffset records from this offset on stay, and replace nothing
   * @param afterTimestamp enforces the minimum compaction lag. From the first uncompacted record
   *     with a later timestamp on, only records with {@link KeepFromHeader#NO_LAG} replace others
   * @param keepsAllTombstones whether all tombstones stay, because none has expired
   * @param isInternalTopic whether this is one of Tidemark's own topics, in which the header {@link
   *     KeepFromHeader#KEEP_ALL} has an effect
   */
  public record Retained(
      long fromOffset, long afterTimestamp, boolean keepsAllTombstones, boolean isInternalTopic) {}

  /** Returns the first offset whose record has not yet been used to remove older records. */
  long firstDirtyOffset() {
    return Math.max(log.startOffset(), log.compaction().range().firstDirtyOffset());
  }

  /** Returns whether the batch is a control batch or was aborted, and so supersedes no records. */
  boolean isControlOrAborted(RecordBatch batch) {
    if (batch.isControl()) {
      return true;
    }
    return batch.isTransactional()
        && log.transactions().aborted().overlapping(batch.baseOffset(), batch.nextOffset()).stream()
            .anyMatch(aborted -> aborted.producerId() == batch.producerId());
  }

  /**
   * Returns whether the record is a tombstone whose retention period has passed, and that this pass
   * may remove.
   */
  boolean isExpiredTombstone(RecordReader record) {
    return !retained.keepsAllTombstones()
        && record.offset()
            < Math.min(
                log.compaction().range().expiringTombstones().belowOffset(), retained.fromOffset())
        && KeepFromHeader.isTombstone(record);
  }

  /**
   * Returns the base offsets of the batches and transaction markers that the log's producer state
   * refers to. Compaction keeps their headers, because a replica that copies this log learns the
   * producers' sequence numbers and epochs from them.
   */
  Set<Long> producerStateOffsets() {
    Set<Long> offsets = new HashSet<>();
    log.producers()
        .asMap()
        .values()
        .forEach(batches -> batches.forEach(batch -> offsets.add(batch.baseOffset())));
    log.transactions().markers().values().forEach(marker -> offsets.add(marker.offset()));
    log.transactions().recent().forEach(ended -> offsets.add(ended.previous().offset()));
    return offsets;
  }
}
