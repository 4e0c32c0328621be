package io.tidemark.internal.log.producer;

import io.tidemark.internal.record.ProducerIds;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.TransactionMarker;
import io.tidemark.internal.record.encoding.BinarySearch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/**
 * Tracks the open, committed and aborted transactions in one replica's log (KIP-98). It determines
 * the last stable offset for {@code read_committed} consumers, and keeps the producer epoch and
 * coordinator epoch of each producer's last commit or abort marker, so that replaced producers and
 * coordinators can be rejected.
 *
 * <p>A marker above the high watermark can still be truncated after a failover, so the state before
 * each such marker is kept in order to undo it. This record is immutable.
 *
 * @param open the open transactions by producer ID
 * @param markers the last marker of each producer
 * @param recent markers that may not be committed yet, oldest first. Their transactions still hold
 *     back readers, and a truncation opens them again
 * @param undoableFrom all markers from this offset on are in {@code recent}. A truncation below it
 *     cannot restore this state
 */
public record LogTransactions(
    PMap<Long, Open> open,
    PMap<Long, Marker> markers,
    List<Ended> recent,
    long undoableFrom,
    AbortedTransactionIndex aborted) {
  /** A transaction that has no commit or abort marker yet. */
  public record Open(short producerEpoch, long firstOffset) {
    public static final Open NONE = new Open((short) -1, Long.MAX_VALUE);
  }

  /** A {@link TransactionMarker} in the log. */
  public record Marker(short producerEpoch, int coordinatorEpoch, long offset, long transaction) {
    public static final Marker NONE = new Marker((short) -1, -1, -1, TransactionMarker.UNNUMBERED);
  }

  /** A marker's offset and its producer's previous state, which a truncation would restore. */
  public record Ended(long producerId, long offset, Open open, Marker previous) {}

  public static final LogTransactions NONE =
      new LogTransactions(
          HashTreePMap.empty(), HashTreePMap.empty(), List.of(), 0, AbortedTransactionIndex.EMPTY);

  public boolean isOpen(long producerId) {
    return !open.isEmpty() && open.containsKey(producerId);
  }

  /** Returns the producer's open transaction, or {@link Open#NONE} if it has none. */
  public Open openTransactionOf(long producerId) {
    return open.getOrDefault(producerId, Open.NONE);
  }

  /**
   * Returns the producer's last commit or abort marker, or {@link Marker#NONE} if none is known.
   */
  public Marker lastMarkerOf(long producerId) {
    return markers.isEmpty() ? Marker.NONE : markers.getOrDefault(producerId, Marker.NONE);
  }

  /**
   * Returns the first offset of the oldest transaction that has no marker below the high watermark,
   * but at most the high watermark.
   */
  public long firstUnstableOffset(long highWatermark) {
    long minOffset = minFirstOffset(open, highWatermark);
    for (int i = recent.size() - 1; i >= 0 && recent.get(i).offset() >= highWatermark; i--) {
      minOffset = Math.min(minOffset, recent.get(i).open().firstOffset());
    }
    return minOffset;
  }

  /**
   * Returns the first offset of the oldest open transaction, or {@link Long#MAX_VALUE} for none.
   */
  public long firstOpenOffset() {
    return minFirstOffset(open, Long.MAX_VALUE);
  }

  /** Returns the lowest first offset of the given transactions, but at most {@code limit}. */
  private static long minFirstOffset(PMap<Long, Open> open, long limit) {
    long minOffset = limit;
    if (!open.isEmpty()) {
      for (Open each : open.values()) {
        minOffset = Math.min(minOffset, each.firstOffset());
      }
    }
    return minOffset;
  }

  /**
   * Returns whether the producer has an open transaction or a marker that may still be truncated,
   * in which case the log must not forget it.
   */
  boolean needsProducer(long producerId) {
    return isOpen(producerId) || lastMarkerOf(producerId).offset() >= undoableFrom;
  }

  /**
   * Adds a transactional batch or a marker.
   *
   * @param maxProducers maximum number of producers whose last marker is remembered
   */
  LogTransactions append(RecordBatch batch, long offset, long highWatermark, int maxProducers) {
    if (batch.isControl()) {
      return endTransaction(TransactionMarker.of(batch), offset, highWatermark, maxProducers);
    }
    if (isOpen(batch.producerId())) {
      return this;
    }
    return new LogTransactions(
        open.plus(batch.producerId(), new Open(batch.producerEpoch(), offset)),
        markers,
        recent,
        undoableFrom,
        aborted);
  }

  /**
   * Applies a commit or abort marker at the given offset. It closes the producer's transaction,
   * remembers how to undo that, and adds an aborted transaction to the index.
   */
  private LogTransactions endTransaction(
      TransactionMarker marker, long offset, long highWatermark, int maxProducers) {
    long id = marker.producerId();
    int committedCount = BinarySearch.firstIndex(recent, each -> each.offset() >= highWatermark);
    List<Ended> kept = new ArrayList<>(recent.subList(committedCount, recent.size()));
    kept.add(new Ended(id, offset, openTransactionOf(id), lastMarkerOf(id)));
    PMap<Long, Open> stillOpen = open.minus(id);
    AbortedTransactionIndex newAborted = aborted;
    if (!marker.commit() && isOpen(id)) {
      newAborted =
          aborted.plus(
              new AbortedTransactionIndex.Entry(
                  id,
                  openTransactionOf(id).firstOffset(),
                  offset,
                  minFirstOffset(stillOpen, offset + 1)));
    }
    return new LogTransactions(
        stillOpen,
        markersWithRoomFor(id, maxProducers)
            .plus(
                id,
                new Marker(
                    marker.producerEpoch(),
                    marker.coordinatorEpoch(),
                    offset,
                    marker.transaction())),
        List.copyOf(kept),
        committedCount == 0 ? undoableFrom : recent.get(committedCount - 1).offset() + 1,
        newAborted);
  }

  /**
   * Returns the producers' last markers, after evicting those of idle producers if adding this
   * producer would exceed the limit.
   */
  private PMap<Long, Marker> markersWithRoomFor(long producerId, int maxProducers) {
    if (markers.size() < maxProducers || markers.containsKey(producerId)) {
      return markers;
    }
    return markers.minusAll(
        ProducerIds.selectForEviction(
            markers.keySet().stream().filter(id -> !needsProducer(id)),
            id -> lastMarkerOf(id).offset()));
  }

  /**
   * Undoes the markers at or above the log's new end, which reopens their transactions, and drops
   * the transactions that began there.
   */
  LogTransactions truncateFromEnd(long endOffset) {
    PMap<Long, Open> reopened = open;
    PMap<Long, Marker> restoredMarkers = markers;
    int keptCount = BinarySearch.firstIndex(recent, each -> each.offset() >= endOffset);
    for (int i = recent.size() - 1; i >= keptCount; i--) {
      Ended undone = recent.get(i);
      long id = undone.producerId();
      reopened = reopened.plus(id, undone.open());
      restoredMarkers =
          undone.previous().equals(Marker.NONE)
              ? restoredMarkers.minus(id)
              : restoredMarkers.plus(id, undone.previous());
    }
    for (Map.Entry<Long, Open> each : reopened.entrySet()) {
      if (each.getValue().firstOffset() >= endOffset) {
        reopened = reopened.minus(each.getKey());
      }
    }
    return new LogTransactions(
        reopened,
        restoredMarkers,
        List.copyOf(recent.subList(0, keptCount)),
        undoableFrom,
        aborted.retainRange(0, endOffset));
  }

  /** Drops the aborted transactions whose markers are below the log's new start. */
  LogTransactions truncateFromStart(long startOffset) {
    return new LogTransactions(
        open, markers, recent, undoableFrom, aborted.retainRange(startOffset, Long.MAX_VALUE));
  }

  LogTransactions withoutMarkersOf(List<Long> producerIds) {
    return new LogTransactions(open, markers.minusAll(producerIds), recent, undoableFrom, aborted);
  }
}
