package io.tidemark.internal.log.compaction;

import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordReader;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * The first, read-only phase of log compaction, which finds the records that a later record with
 * the same key supersedes, and measures how much space removing them would free.
 *
 * <p>It fills a {@link KeyOffsetMap} with the latest offset of each key written since the last
 * compaction, and then scans the log from the start, noting superseded records in a bit set ({@link
 * ReplacedRecords}). If the keys do not fit into the map, it repeats both steps for the remaining
 * keys.
 */
final class MarkPhase {
  private final CompactionPassPlan plan;
  private final CleanerSizes sizes;
  private final Set<Long> remembered;
  private final ReplacedRecords replaced;
  private final KeyOffsetMap keys;

  /** The keys that still have to be added to the map or looked up in it. Empty between steps. */
  private final KeyLookupBuffer pendingLookups;

  /**
   * The offset of each producer's last batch within the pass. It is needed when the pass stops
   * short of the high watermark, because the log's state may remember only later batches.
   */
  private final Map<Long, Long> lastBatches = new HashMap<>();

  private final Map<Long, Long> lastMarkers = new HashMap<>();

  private OffsetRangeScanner scan;
  private boolean filling;

  /**
   * The range of offsets whose keys are in the map in this round, which is one filling of the map
   * and one scan of the log. The end is set when the filling stops.
   */
  private long roundStart;

  private long roundEnd;
  private boolean lastRound;
  /** Whether a superseded record could not be noted, because the bit set ran out of memory. */
  private boolean partial;
  private long youngTimestamp = Long.MIN_VALUE;

  /**
   * The offset of the first record within the minimum compaction lag, or −1. From there on, only
   * records with {@link KeepFromHeader#NO_LAG} supersede others.
   */
  private long firstYoung = -1;

  /**
   * The index of the next record in the scan. It is reset in each round, as are the sizes below,
   * and only the last round reads all records.
   */
  private long recordIndex;

  private long allBytes;
  private long deadBytes;
  private long tombstoneBytes;
  private long dirtyBytes;

  private boolean removesData;
  private boolean removesRemains;
  private boolean keepsTombstones;
  private long blockedSince = Long.MAX_VALUE;

  MarkPhase(CompactionPassPlan plan, CleanerSizes sizes, ReplacedRecords replaced) {
    this.plan = plan;
    this.sizes = sizes;
    this.replaced = replaced;
    this.remembered = plan.rememberedBatches();
    this.keys = new KeyOffsetMap(sizes.map(), plan.end() - plan.firstDirty());
    this.pendingLookups = new KeyLookupBuffer(plan.salt(), plan.retained().isInternal());
    beginFilling(plan.firstDirty());
  }

  /** Reads the next batches, and either adds their keys to the map or marks their superseded records. The last step returns {@link CleanerProgress.Marked}. */
  CleanerProgress step(BatchSource source) {
    if (filling) {
      fill(scan.next(source));
      return new CleanerProgress.Reading();
    }
    scan.next(source).forEach(this::mark);
    markWaiting();
    if (scan.hasEnded() && (lastRound || partial)) {
      return new CleanerProgress.Marked(
          partial ? roundStart : roundEnd,
          youngTimestamp,
          partial,
          new CleanerProgress.Bytes(allBytes, deadBytes, tombstoneBytes, dirtyBytes),
          new CleanerProgress.Erasable(removesData, removesRemains, keepsTombstones, blockedSince));
    }
    if (scan.hasEnded()) {
      keys.clear();
      beginFilling(roundEnd);
    }
    return new CleanerProgress.Reading();
  }

  /** Begins to fill the key map with the keys of the records from this offset on. */
  private void beginFilling(long from) {
    filling = true;
    roundStart = from;
    scan = new OffsetRangeScanner(from, plan.end(), sizes.read());
  }

  /** Adds the batches' keys to the map, and switches to marking when the map is full or no keys are left to add. */
  private void fill(List<RecordBatch> batches) {
    for (RecordBatch batch : batches) {
      if (!plan.isHidden(batch) && !fill(batch)) {
        return;
      }
    }
    if (fillWaiting() && scan.hasEnded()) {
      beginMarking(plan.end(), /* isFinalRound= */ true);
    }
  }

  /** Adds the batch's keys to the map. Returns false if this round's filling stops in the batch. */
  private boolean fill(RecordBatch batch) {
    for (RecordReader record = batch.reader(); record.next(); ) {
      if (record.offset() < roundStart) {
        continue;
      }
      if (firstYoung < 0 && record.timestamp() > plan.retained().afterTimestamp()) {
        if (!fillWaiting()) {
          return false;
        }
        youngTimestamp = record.timestamp();
        firstYoung = record.offset();
      }
      if (record.offset() >= plan.retained().fromOffset()) {
        if (fillWaiting()) {
          beginMarking(record.offset(), /* isFinalRound= */ true);
        }
        return false;
      }
      boolean replaces = record.hasKey() && (firstYoung < 0 || KeepFromHeader.hasNoLag(record));
      long below = replaces ? KeepFromHeader.of(record, plan.retained().isInternal()) : 0;
      if (below > 0 && pendingLookups.add(record, -1, below) && !fillWaiting()) {
        return false;
      }
    }
    return true;
  }

  /** Moves the buffered keys into the map. Returns false if a full map has ended the filling. */
  private boolean fillWaiting() {
    for (KeyLookupBuffer.Entry record : pendingLookups.take(keys)) {
      // If a record within the minimum compaction lag does not fit, leave it to a later pass.
      if (!record.addTo(keys) && firstYoung < 0) {
        beginMarking(record.offset(), /* isFinalRound= */ false);
        return false;
      }
    }
    return true;
  }

  /**
   * Stops filling the key map, and begins to scan the log from its start for superseded records.
   *
   * @param end the offset up to which keys were added to the map
   * @param last whether no keys are left for another filling of the map
   */
  private void beginMarking(long end, boolean last) {
    filling = false;
    roundEnd = firstYoung < 0 ? end : firstYoung;
    lastRound = last;
    scan = new OffsetRangeScanner(plan.log().startOffset(), last ? plan.end() : end, sizes.read());
    recordIndex = 0;
    allBytes = 0;
    deadBytes = 0;
    tombstoneBytes = 0;
    keepsTombstones = false;
    dirtyBytes = 0;
  }

  /**
   * Returns a test, by base offset, for the batches whose producer ID, epoch and sequence numbers
   * the sweep must keep. A copy or a backup that ends at the pass's high watermark needs them to
   * rebuild the producers' state at that offset.
   */
  LongPredicate keepsProducer() {
    Set<Long> kept = new HashSet<>(remembered);
    kept.addAll(lastBatches.values());
    kept.addAll(lastMarkers.values());
    long unread = plan.lags() && !lastRound ? roundEnd : Long.MAX_VALUE;
    return offset -> offset >= unread || kept.contains(offset);
  }

  /** Adds a batch's records to the size statistics, and queues their keys for the lookup that shows whether they are superseded. */
  private void mark(RecordBatch batch) {
    if (plan.lags()
        && batch.hasProducerId()
        && plan.log().producers().epochOf(batch.producerId()) >= 0) {
      Map<Long, Long> lastOffsets = batch.isControl() ? lastMarkers : lastBatches;
lastOffsets.put(batch.producerId(), batch.baseOffset());
    }
    boolean hidden = plan.isHidden(batch);
    boolean keptMarker = batch.isControl() && remembered.contains(batch.baseOffset());
    for (RecordReader record = batch.reader(); record.next(); recordIndex++) {
      int bytes = record.bodyBytes();
      allBytes += bytes;
      if (hidden) {
        if (!keptMarker) {
deadBytes += bytes;
}
        removesData |= !batch.isControl();
      } else if (record.offset() >= roundEnd) {
        dirtyBytes += bytes;
        noteIfBlocked(record);
        if (firstYoung >= 0 && record.hasKey() && pendingLookups.add(record, recordIndex, 0)) {
          markWaiting();
        }
      } else if (replaced.contains(recordIndex) || plan.isExpired(record)) {
        deadBytes += bytes;
        removesRemains |= plan.isExpired(record) && isData(record);
      } else if (record.hasKey() && pendingLookups.add(record, recordIndex, 0)) {
        markWaiting();
      }
    }
  }

  private boolean isData(RecordReader record) {
    return RecordContent.of(record, plan.retained().isInternal()) == RecordContent.DATA;
  }

  /** Tracks the timestamp of the oldest deletion or overwrite that cannot take effect yet, because it is beyond the offset up to which the log may be compacted. */
  private void noteIfBlocked(RecordReader record) {
    if (record.offset() >= plan.retained().fromOffset()
        && KeepFromHeader.of(record, plan.retained().isInternal()) > 0
        && isData(record)) {
      blockedSince = Math.min(blockedSince, record.timestamp());
    }
  }

  /** Looks up the buffered keys in the map, and notes the superseded records in the bit set. */
  private void markWaiting() {
    long repliesBelow = plan.log().cleaning().history().erasure().remains().repliesBelow();
    for (KeyLookupBuffer.Entry record : pendingLookups.take(keys)) {
      boolean isReplaced = record.isReplacedIn(keys);
boolean isData = record.content() == RecordContent.DATA;
boolean isDirty = record.offset() >= roundEnd;
removesData |= isReplaced && isData;
removesRemains |= isReplaced && record.content() == RecordContent.REPLIES && record.offset() < repliesBelow;
if (isReplaced && replaced.add(record.recordIndex())) {
deadBytes += record.bytes();
if (isDirty) {
dirtyBytes -= record.bytes();
}
} else {
// A superseded record that does not fit into the bit set stays until the next pass.
partial |= isReplaced;
if (record.isTombstone() && !isDirty) {
keepsTombstones |= isData;
tombstoneBytes += record.bytes();
}
      }
    }
  }
}
