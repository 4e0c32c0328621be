package io.tidemark.internal.log.repair;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.log.CompactionState;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.log.index.OffsetIndex;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Works out which offsets a run of unreadable events in a replica's local journal contained, and
 * builds replacement events from the batches of another replica.
 *
 * <p>The events cannot simply be copied, because each replica groups the same batches into
 * different events. The fetched batches are therefore spread over the sequence numbers of the lost
 * events, and any sequence number left over is filled with an event that only records a high
 * watermark.
 *
 * <p>Invariant: each batch stays between the same two entries of the sparse index from offsets to
 * events ({@link OffsetIndex}), so the existing {@link LogState} also describes the repaired
 * journal.
 */
public final class LostEvents {
  /**
   * A replacement event of this size takes no more batches, unless no other lost event is left to
   * take them before the next index entry.
   */
  private static final int LARGE = 4 << 20;

  private final OffsetIndex index;
  private final LeaderEpochs epochs;
  private final long last;
  private final long until;
  private final List<RecordBatch> fetched = new ArrayList<>();
  private long next;

  /** The end offset of the batches that have been put into replacement events. */
  private long placedTo;

  private long fetchedTo;

  private LostEvents(
      OffsetIndex index, LeaderEpochs epochs, long first, long last, long from, long until) {
    this.index = index;
    this.epochs = epochs;
    this.next = first;
    this.last = last;
    this.placedTo = from;
    this.fetchedTo = from;
    this.until = until;
  }

  /**
   * Plans the replacement of lost events whose effects the log's state already includes.
   *
   * @param before the offset after the last untruncated batch before the events; 0 when there is
   *     none
   * @param after the first readable, untruncated batch after the events; null when there is none
   * @return the plan, or null if the events cannot be rebuilt, because they belong to a compaction pass, or may have had batches that were
   *     copied from a compacted log
   */
  public static @Nullable LostEvents within(
      LogState log, long first, long last, long before, @Nullable RecordBatch after) {
    OffsetIndex index = log.layout().index();
    long until = after == null ? log.endOffset() : after.baseOffset();
    int span = index.firstAfterEvent(last);
    if (span < index.size()) {
      until = Math.min(until, index.point(span).offset());
    }
    CompactionState cleaning = log.cleaning();
    long from = Math.max(before, Math.max(log.localStartOffset(), cleaning.end()));
    // Batches copied from a compacted log are read from ordinary appends only until this replica
    // completes a pass of its own, which rewrites all of them.
    boolean wereCopied = cleaning.began() == 0 && from < Math.min(until, cleaning.highWatermark());
    return cleaning.needsEventIn(first, last) || wereCopied
        ? null
        : new LostEvents(index, log.epochs(), first, last, from, until);
  }

  /**
   * Plans the replacement of lost events that directly follow the last event in the log's state.
   * Their content has to be inferred from that state and the next readable batch.
   *
   * @param after the first readable batch after the events; null when there is none
   * @return the plan, or null if the events cannot be rebuilt, because they may have truncated or compacted the log, or their offsets or
   *     epochs are unknown
   */
  public static @Nullable LostEvents following(LogState log, long last, @Nullable RecordBatch after) {
    boolean isCleaning = log.cleaning().running() != null || log.isHalfCopied();
    if (after == null || after.baseOffset() < log.endOffset() || isCleaning) {
      return null;
    }
    long first = log.sequenceNr() + 1;
    boolean hadNoBatches = first == last && after.baseOffset() == log.endOffset();
    if (!hadNoBatches && !log.isEmpty() && log.lastEpoch() != after.leaderEpoch()) {
      return null;
    }
    LeaderEpochs epoch = LeaderEpochs.EMPTY.assign(after.leaderEpoch(), log.endOffset());
    return new LostEvents(
        OffsetIndex.EMPTY, epoch, first, last, log.endOffset(), after.baseOffset());
  }

  /** Returns the batches that an event appended, except those that the log has truncated since. */
  public static List<RecordBatch> liveBatches(LogState log, long sequenceNr, LogEvent event) {
    if (!(event instanceof LogEvent.BatchesAppended appended)) {
return List.of();
}
return appended.content().list().stream()
            .filter(batch -> log.layout().truncations().isLive(batch.baseOffset(), sequenceNr))
            .toList();
  }

  /** Returns whether a replacement has been built for every lost event. */
  public boolean isReplaced() {
    return next > last;
  }

  /** Returns the offsets to fetch next, which all belong to one leader epoch. */
  public MissingRange missing() {
    int epoch = epochs.epochAt(fetchedTo);
    long end = epochs.endOffsetFor(epoch, until).endOffset();
    return new MissingRange(fetchedTo, Math.min(until, end), epoch);
  }

  /** Adds another replica's batches for the start of {@link #missing}. */
  public void add(List<RecordBatch> batches) {
    fetched.addAll(batches);
    fetchedTo = batches.get(batches.size() - 1).nextOffset();
  }

  /**
   * Returns the replacement for the next lost event, or null if more batches must be fetched first.
   *
   * @param highWatermark a high watermark that the log had reached before the lost events
   */
  public @Nullable LogEvent next(long highWatermark) {
    // Spread the offsets up to the next index entry evenly over the lost events before that entry.
int span = index.firstAfterEvent(next);
    boolean endsEarlier = span < index.size() && index.point(span).sequenceNr() <= last;
    long events = (endsEarlier ? index.point(span).sequenceNr() : last + 1) - next;
    long offsets = (endsEarlier ? Math.min(until, index.point(span).offset()) : until) - placedTo;
    long share = placedTo + (Math.max(0, offsets) + events - 1) / events;
    long reached = placedTo;
    int count = 0;
    for (long bytes = 0; reached < share && (bytes < LARGE || events == 1); count++) {
      if (count == fetched.size()) {
        return null;
      }
      bytes += fetched.get(count).sizeInBytes();
      reached = fetched.get(count).nextOffset();
    }
    next++;
    placedTo = reached;
    if (count == 0) {
      return new LogEvent.HighWatermarkCheckpointed(highWatermark);
    }
    ByteBuffer batches = RecordBatches.join(List.copyOf(fetched.subList(0, count)));
    fetched.subList(0, count).clear();
    return new LogEvent.BatchesAppended(batches, highWatermark);
  }
}
