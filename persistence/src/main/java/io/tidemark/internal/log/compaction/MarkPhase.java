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
  private final CompactionSizes sizes;
  private final Set<Long> producerStateOffsets;
  private final ReplacedRecords replaced;
  private final KeyOffsetMap keys;

  /** The keys that still have to be added to the map or looked up in it. Empty between steps. */
  private final KeyLookupBuffer pendingLookups;

  /**
   * The offset of each producer's last batch within the pass. It is needed when the pass stops
   * short of the high watermark, because the log's state may remember only later batches.
   */
  private final Map<Long, Long> lastBatchOffsets = new HashMap<>();

  private final Map<Long, Long> lastMarkerOffsets = new HashMap<>();

  private OffsetRangeScanner scanner;
  private boolean isFillingMap;

  /**
   * The range of offsets whose keys are in the map in this round, which is one filling of the map
   * and one scan of the log. The end is set when the filling stops.
   */
  private long roundStartOffset;

  private long roundEndOffset;
  private boolean isLastRound;

  /** Whether a superseded record could not be noted, because the bit set ran out of memory. */
  private boolean isPartial;

  private long firstTimestampWithinMinLag = Long.MIN_VALUE;

  /**
   * The offset of the first record within the minimum compaction lag, or −1. From there on, only
   * records with {@link KeepFromHeader#NO_LAG} supersede others.
   */
  private long firstOffsetWithinMinLag = -1;

  /**
   * The index of the next record in the scan. It is reset in each round, as are the sizes below,
   * and only the last round reads all records.
   */
  private long recordIndex;

  private long totalBytes;
  private long deadBytes;
  private long tombstoneBytes;
  private long dirtyBytes;

  private boolean removesData;
  private boolean removesRemains;
  private boolean keepsTombstones;
  private long blockedSinceMs = Long.MAX_VALUE;

  MarkPhase(CompactionPassPlan plan, CompactionSizes sizes, ReplacedRecords replaced) {
    this.plan = plan;
    this.sizes = sizes;
    this.replaced = replaced;
    this.producerStateOffsets = plan.producerStateOffsets();
    this.keys = new KeyOffsetMap(sizes.keyMapBytes(), plan.endOffset() - plan.firstDirtyOffset());
    this.pendingLookups = new KeyLookupBuffer(plan.salt(), plan.retained().isInternalTopic());
    beginFilling(plan.firstDirtyOffset());
  }

  /**
   * Reads the next batches, and either adds their keys to the map or marks their superseded
   * records. The last step returns {@link CompactionStepResult.Marked}.
   */
  CompactionStepResult step(BatchSource source) {
    if (isFillingMap) {
      addKeys(scanner.readNext(source));
      return new CompactionStepResult.Reading();
    }
    scanner.readNext(source).forEach(this::mark);
    markPendingRecords();
    if (scanner.isAtEnd() && (isLastRound || isPartial)) {
      return new CompactionStepResult.Marked(
          isPartial ? roundStartOffset : roundEndOffset,
          firstTimestampWithinMinLag,
          isPartial,
          new CompactionStepResult.Bytes(totalBytes, deadBytes, tombstoneBytes, dirtyBytes),
          new CompactionStepResult.Erasable(
              removesData, removesRemains, keepsTombstones, blockedSinceMs));
    }
    if (scanner.isAtEnd()) {
      keys.clear();
      beginFilling(roundEndOffset);
    }
    return new CompactionStepResult.Reading();
  }

  /** Begins to fill the key map with the keys of the records from this offset on. */
  private void beginFilling(long fromOffset) {
    isFillingMap = true;
    roundStartOffset = fromOffset;
    scanner = new OffsetRangeScanner(fromOffset, plan.endOffset(), sizes.readBytes());
  }

  /**
   * Adds the batches' keys to the map, and switches to marking when the map is full or no keys are
   * left to add.
   */
  private void addKeys(List<RecordBatch> batches) {
    for (RecordBatch batch : batches) {
      if (!plan.isControlOrAborted(batch) && !addKeys(batch)) {
        return;
      }
    }
    if (addPendingKeys() && scanner.isAtEnd()) {
      beginMarking(plan.endOffset(), /* isFinalRound= */ true);
    }
  }

  /** Adds the batch's keys to the map. Returns false if this round's filling stops in the batch. */
  private boolean addKeys(RecordBatch batch) {
    for (RecordReader record = batch.reader(); record.next(); ) {
      if (record.offset() < roundStartOffset) {
        continue;
      }
      if (firstOffsetWithinMinLag < 0 && record.timestamp() > plan.retained().afterTimestamp()) {
        if (!addPendingKeys()) {
          return false;
        }
        firstTimestampWithinMinLag = record.timestamp();
        firstOffsetWithinMinLag = record.offset();
      }
      if (record.offset() >= plan.retained().fromOffset()) {
        if (addPendingKeys()) {
          beginMarking(record.offset(), /* isFinalRound= */ true);
        }
        return false;
      }
      boolean replaces =
          record.hasKey() && (firstOffsetWithinMinLag < 0 || KeepFromHeader.hasNoLag(record));
      long replacesBelow =
          replaces ? KeepFromHeader.keepFromOffset(record, plan.retained().isInternalTopic()) : 0;
      if (replacesBelow > 0 && pendingLookups.add(record, -1, replacesBelow) && !addPendingKeys()) {
        return false;
      }
    }
    return true;
  }

  /** Moves the buffered keys into the map. Returns false if a full map has ended the filling. */
  private boolean addPendingKeys() {
    for (KeyLookupBuffer.Entry record : pendingLookups.drain(keys)) {
      // If a record within the minimum compaction lag does not fit, leave it to a later pass.
      if (!record.addTo(keys) && firstOffsetWithinMinLag < 0) {
        beginMarking(record.offset(), /* isFinalRound= */ false);
        return false;
      }
    }
    return true;
  }

  /**
   * Stops filling the key map, and begins to scan the log from its start for superseded records.
   *
   * @param endOffset the offset up to which keys were added to the map
   * @param isFinalRound whether no keys are left for another filling of the map
   */
  private void beginMarking(long endOffset, boolean isFinalRound) {
    isFillingMap = false;
    roundEndOffset = firstOffsetWithinMinLag < 0 ? endOffset : firstOffsetWithinMinLag;
    isLastRound = isFinalRound;
    scanner =
        new OffsetRangeScanner(
            plan.log().startOffset(),
            isFinalRound ? plan.endOffset() : endOffset,
            sizes.readBytes());
    recordIndex = 0;
    totalBytes = 0;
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
  LongPredicate producerHeadersToKeep() {
    Set<Long> kept = new HashSet<>(producerStateOffsets);
    kept.addAll(lastBatchOffsets.values());
    kept.addAll(lastMarkerOffsets.values());
    long firstUnreadOffset =
        plan.isLimitedByBackup() && !isLastRound ? roundEndOffset : Long.MAX_VALUE;
    return offset -> offset >= firstUnreadOffset || kept.contains(offset);
  }

  /**
   * Returns whether the last round's keys supersede the record. The sweep asks this if the bit set
   * has run out of memory.
   */
  boolean isReplacedInLastRound(RecordReader record) {
    if (!record.hasKey() || (record.offset() >= roundEndOffset && firstOffsetWithinMinLag < 0)) {
      return false;
    }
    pendingLookups.add(record, /* recordIndex= */ -1, /* replacesBelow= */ 0);
    return pendingLookups.drain(keys).getFirst().isReplacedIn(keys);
  }

  /**
   * Adds a batch's records to the size statistics, and queues their keys for the lookup that shows
   * whether they are superseded.
   */
  private void mark(RecordBatch batch) {
    if (plan.isLimitedByBackup()
        && batch.hasProducerId()
        && plan.log().producers().epochOf(batch.producerId()) >= 0) {
      Map<Long, Long> lastOffsets = batch.isControl() ? lastMarkerOffsets : lastBatchOffsets;
      lastOffsets.put(batch.producerId(), batch.baseOffset());
    }
    boolean isControlOrAborted = plan.isControlOrAborted(batch);
    boolean isKeptMarker = batch.isControl() && producerStateOffsets.contains(batch.baseOffset());
    for (RecordReader record = batch.reader(); record.next(); recordIndex++) {
      int bytes = record.bodyBytes();
      totalBytes += bytes;
      if (isControlOrAborted) {
        if (!isKeptMarker) {
          deadBytes += bytes;
        }
        removesData |= !batch.isControl();
      } else if (record.offset() >= roundEndOffset) {
        dirtyBytes += bytes;
        noteIfBlocked(record);
        if (firstOffsetWithinMinLag >= 0
            && record.hasKey()
            && pendingLookups.add(record, recordIndex, 0)) {
          markPendingRecords();
        }
      } else if (replaced.contains(recordIndex) || plan.isExpiredTombstone(record)) {
        deadBytes += bytes;
        removesRemains |= plan.isExpiredTombstone(record) && isApplicationData(record);
      } else if (record.hasKey() && pendingLookups.add(record, recordIndex, 0)) {
        markPendingRecords();
      }
    }
  }

  private boolean isApplicationData(RecordReader record) {
    return RecordContent.of(record, plan.retained().isInternalTopic()) == RecordContent.DATA;
  }

  /**
   * Tracks the timestamp of the oldest deletion or overwrite that cannot take effect yet, because
   * it is beyond the offset up to which the log may be compacted.
   */
  private void noteIfBlocked(RecordReader record) {
    if (record.offset() >= plan.retained().fromOffset()
        && KeepFromHeader.keepFromOffset(record, plan.retained().isInternalTopic()) > 0
        && isApplicationData(record)) {
      blockedSinceMs = Math.min(blockedSinceMs, record.timestamp());
    }
  }

  /** Looks up the buffered keys in the map, and notes the superseded records in the bit set. */
  private void markPendingRecords() {
    long repliesBelow = plan.log().compaction().history().erasure().remains().repliesBelow();
    for (KeyLookupBuffer.Entry record : pendingLookups.drain(keys)) {
      boolean isReplaced = record.isReplacedIn(keys);
      boolean isData = record.content() == RecordContent.DATA;
      boolean isDirty = record.offset() >= roundEndOffset;
      removesData |= isReplaced && isData;
      removesRemains |=
          isReplaced && record.content() == RecordContent.REPLIES && record.offset() < repliesBelow;
      if (isReplaced && replaced.add(record.recordIndex())) {
        deadBytes += record.bytes();
        if (isDirty) {
          dirtyBytes -= record.bytes();
        }
      } else {
        // A superseded record that does not fit into the bit set is looked up again by the sweep.
        isPartial |= isReplaced;
        if (record.isTombstone() && !isDirty) {
          keepsTombstones |= isData;
          tombstoneBytes += record.bytes();
        }
      }
    }
  }
}
