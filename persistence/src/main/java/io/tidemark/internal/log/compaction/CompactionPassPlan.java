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
 * @param end the pass rewrites the offsets below it; not above the last stable offset
 * @param highWatermark an offset below which all records are committed, including the markers of
 *     all transactions before {@code endOffset}
 * @param retained the records that must stay
 * @param salt a new secret for hashing keys, so that producers cannot craft collisions
 * @param lags whether the log has committed records above {@code highWatermark}, because the pass
 *     must leave records alone until they have been uploaded to the backup store
 */
public record CompactionPassPlan(
    LogState log, long end, long highWatermark, Retained retained, UUID salt, boolean lags) {

  /**
   * The committed records that a pass must keep even if they are replaced or deleted.
   *
   * @param fromOffset records from this offset on stay, and replace nothing
   * @param afterTimestamp enforces the minimum compaction lag. From the first uncompacted record
   *     with a later timestamp on, only records with {@link KeepFromHeader#NO_LAG} replace others
   * @param tombstones whether all tombstones stay, because none has expired
   * @param isInternal whether this is one of Tidemark's own topics, in which the header {@link
   *     KeepFromHeader#KEEP_ALL} has an effect
   */
  public record Retained(
      long fromOffset, long afterTimestamp, boolean tombstones, boolean isInternal) {}

  /** Returns the first offset whose record has not yet been used to remove older records. */
  long firstDirty() {
    return Math.max(log.startOffset(), log.cleaning().range().firstDirty());
  }

  /** Returns whether the batch is a control batch or was aborted, and so supersedes no records. */
  boolean isHidden(RecordBatch batch) {
    if (batch.isControl()) {
return true;
}
return batch.isTransactional()
            && log
                .transactions()
                .aborted()
                .overlapping(batch.baseOffset(), batch.nextOffset())
                .stream()
                .anyMatch(aborted -> aborted.producerId() == batch.producerId());
  }

  /** Returns whether the record is a tombstone whose retention period has passed, and that this pass may remove. */
  boolean isExpired(RecordReader record) {
    return !retained.tombstones()
        && record.offset()
            < Math.min(log.cleaning().range().expiring().below(), retained.fromOffset())
        && KeepFromHeader.isTombstone(record);
  }

  /** Returns the base offsets of the batches and transaction markers that the log's producer state refers to. Compaction keeps their headers, because a replica that copies this log learns the producers' sequence numbers and epochs from them. */
  Set<Long> rememberedBatches() {
    Set<Long> offsets = new HashSet<>();
    log.producers()
        .asMap()
        .values()
        .forEach(all -> all.forEach(batch -> offsets.add(batch.baseOffset())));
    log.transactions().markers().values().forEach(marker -> offsets.add(marker.offset()));
    log.transactions().recent().forEach(ended -> offsets.add(ended.previous().offset()));
    return offsets;
  }
}
