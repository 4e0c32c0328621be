package io.tidemark.internal.log.compaction;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordReader;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/**
 * The part of a log that one pass cleans.
 *
 * @param end the pass rewrites the offsets below it; not above the last stable offset
 * @param highWatermark the one that makes these offsets stable
 * @param retained the records that must stay
 * @param salt secret, and new for each pass
 * @param lags whether the log has committed records above {@code highWatermark}, because the pass
 *     waits for uploads
 */
public record CompactionPassPlan(
    LogState log, long end, long highWatermark, Retained retained, UUID salt, boolean lags) {

  /**
   * The committed records that a pass must keep even if they are replaced or deleted.
   *
   * @param fromOffset records from this offset on stay, and replace nothing
   * @param afterTimestamp the same from the first new record with a later timestamp on, except for
   *     {@link KeepFromHeader#NO_LAG}
   * @param tombstones whether all tombstones stay, because none has expired
   * @param isInternal whether {@link KeepFromHeader#KEEP_ALL} counts
   */
  public record Retained(
      long fromOffset, long afterTimestamp, boolean tombstones, boolean isInternal) {}

  /** The first offset that has not replaced older records yet. */
  long firstDirty() {
    return Math.max(log.startOffset(), log.cleaning().range().firstDirty());
  }

  /** Returns whether readers of committed records never see this batch. It replaces nothing. */
  boolean isHidden(RecordBatch batch) {
    return batch.isControl()
        || batch.isTransactional()
            && log
                .transactions()
                .aborted()
                .overlapping(batch.baseOffset(), batch.nextOffset())
                .stream()
                .anyMatch(it -> it.producerId() == batch.producerId());
  }

  boolean isExpired(RecordReader record) {
    return !retained.tombstones()
        && record.offset()
            < Math.min(log.cleaning().range().expiring().below(), retained.fromOffset())
        && KeepFromHeader.isTombstone(record);
  }

  /**
   * The base offsets of the batches and markers from which a replica that copies this log learns
   * the sequences and epochs of the producers.
   */
  Set<Long> rememberedBatches() {
    Set<Long> offsets = new HashSet<>();
    log.producers()
        .asMap()
        .values()
        .forEach(all -> all.forEach(it -> offsets.add(it.baseOffset())));
    log.transactions().markers().values().forEach(it -> offsets.add(it.offset()));
    log.transactions().recent().forEach(it -> offsets.add(it.previous().offset()));
    return offsets;
  }
}
