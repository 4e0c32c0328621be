package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.LOG_ACCESS_IS_CORRECT;

import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.read.JournalEntrySource;
import io.tidemark.internal.log.read.LoadedBlock;
import io.tidemark.internal.log.read.OffsetSearch;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordSlice;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.model.SimulatedBatch;
import io.tidemark.simulation.model.UncompactedBatches;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * An in-memory replacement for one replica's log on disk, which models what a crash or a power loss
 * leaves behind. Like the real log, it is a sequence of events, such as appends and truncations,
 * that are applied to a {@link LogState}.
 *
 * <p>An event is first in flight, then written and acknowledged to the replica, and finally
 * flushed. At most one event is in flight. A process crash can lose only that event, whereas a
 * power loss can lose any suffix of the unflushed events.
 */
public final class SimulatedLog {
  /** The standby's checkpoint, or null. It is in the log's folder, and so is lost with the log. */
  public byte[] checkpoint;

  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private final PartitionId partition;
  private final List<LogEvent> events = new ArrayList<>();
  private final List<LogState> states = new ArrayList<>();
  private final List<SimulatedBatch> batches = new ArrayList<>();
  private final List<SimulatedBatch> damaged = new ArrayList<>();
  private int written;
  private int flushed;
  private boolean unchained;

  /**
   * The partition's batches as their leaders wrote them, from which {@code batches} is filled. It
   * is null in a run whose logs always keep the batches as they were written.
   */
  private final UncompactedBatches originals;

  /** The events as the journal stores them, as far as a read has needed them. */
  private final Map<LogEvent, ByteBuffer> encoded = new java.util.IdentityHashMap<>();

  private BatchReader reader = new BatchReader(new IndexedEvents(), "log");

  /** The offset below which the log is known to match the committed records. */
  long verifiedOffset;

  /** The number of batches that {@link LogOracle#checkLogMatching} has already checked. */
  int inspectedBatches;

  SimulatedLog(PartitionId partition) {
    this(partition, null);
  }

  SimulatedLog(PartitionId partition, UncompactedBatches originals) {
    this.originals = originals;
    this.partition = partition;
    states.add(LogState.EMPTY);
  }

  /** Returns an independent, flushed copy of the written events. */
  SimulatedLog copy() {
    SimulatedLog copy = new SimulatedLog(partition, originals);
    for (LogEvent event : events.subList(0, written)) {
      copy.beginWrite(event);
      copy.completeWrite();
    }
    copy.flush();
    return copy;
  }

  public PartitionId partition() {
    return partition;
  }

  /** Returns the state after the last written event, without the event in flight. */
  public LogState state() {
    return states.get(written);
  }

  /**
   * Returns the state including the event in flight. A recovery may find this state, because even a
   * failed write can be on the disk.
   */
  LogState stateWithInFlight() {
    return states.get(events.size());
  }

  public List<SimulatedBatch> batches() {
    return batches;
  }

  void damage(SimulatedBatch batch) {
    damaged.add(batch);
  }

  void repair(SimulatedBatch batch) {
    damaged.removeIf(batch::isSame);
  }

  /** Returns the damaged batches that the log still needs, in offset order. */
  List<SimulatedBatch> unreadableBatches() {
    return damaged.isEmpty()
        ? List.of()
        : batches.stream().filter(it -> damaged.stream().anyMatch(it::isSame)).toList();
  }

  void beginWrite(LogEvent event) {
    if (events.size() > written) {
      throw new InvariantViolation(
          LOG_ACCESS_IS_CORRECT, "two writes at once: " + events.get(written) + ", " + event);
    }
    if (originals != null && event instanceof BatchesAppended appended) {
      appended.content().list().forEach(originals::remember);
    }
    states.add(state().apply(event));
    events.add(event);
  }

  /** Completes the write of the event in flight, and returns the new state. */
  LogState completeWrite() {
    written++;
    track(written - 1);
    return state();
  }

  void flush() {
    flushed = written;
  }

  /** Returns whether the batch would survive a power loss. */
  boolean holdsFlushed(SimulatedBatch batch) {
    if (batch.end() <= states.get(flushed).snapshot().endOffset()) {
      return true;
    }
    SimulatedBatch found = batchContaining(batch.base());
    return found != null && found.isSame(batch) && states.get(flushed).endOffset() >= batch.end();
  }

  /** Returns whether an event is in flight. */
  boolean isWriting() {
    return events.size() > written;
  }

  /**
   * Returns whether this event is still in flight. It no longer is once it is written, or the log
   * was recovered without waiting for it.
   */
  boolean isWriting(LogEvent event) {
    return isWriting() && events.get(written) == event;
  }

  /** Ends the write in flight, as a crash does, by either keeping or dropping its event. */
  void abandonWrite(boolean keepInFlight) {
    if (isWriting() && keepInFlight) {
      completeWrite();
    }
    truncateTo(written);
  }

  /**
   * Simulates a power loss, which drops a random suffix of the unflushed events.
   *
   * @return whether an event was lost that had been acknowledged to the writer
   */
  boolean losePower(SeededRandom random) {
    int keep = flushed + random.below(events.size() - flushed + 1);
    boolean lost = keep < written;
    if (keep > written) {
      completeWrite();
    } else {
      truncateTo(keep);
    }
    truncateTo(written);
    flushed = written;
    return lost;
  }

  /**
   * Drops up to this many of the last writes, although they were flushed. The loss ends at the
   * latest write that did more than append, such as a truncation, a vote or a change of the voters.
   * The node must be down.
   *
   * @return whether the log has become shorter
   */
  boolean loseConfirmedWrites(int count, long minEndOffset) {
    LogState before = state();
    int keep = written;
    while (keep > Math.max(0, written - count)
        && onlyAppends(events.get(keep - 1))
        && states.get(keep - 1).voters().equals(before.voters())
        && states.get(keep - 1).endOffset() >= minEndOffset) {
      keep--;
    }
    truncateTo(keep);
    return state().endOffset() < before.endOffset();
  }

  private static boolean onlyAppends(LogEvent event) {
    return event instanceof BatchesAppended
        || event instanceof LogEvent.HighWatermarkCheckpointed
        || event instanceof LogEvent.LeaderEpochStarted;
  }

  private void truncateTo(int keep) {
    if (keep == events.size()) {
      return;
    }
    verifiedOffset = Math.min(verifiedOffset, sameUpTo(keep));
    events.subList(keep, events.size()).clear();
    states.subList(keep + 1, states.size()).clear();
    if (keep < written) {
      written = keep;
      flushed = Math.min(flushed, keep);
      reader = new BatchReader(new IndexedEvents(), "log");
      batches.clear();
      for (int i = 0; i < written; i++) {
        track(i);
      }
      shortened();
    }
  }

  /**
   * Returns the offset below which the records stay the same if only the first {@code keep} events
   * survive.
   */
  private long sameUpTo(int keep) {
    long same = Long.MAX_VALUE;
    for (LogEvent event : events.subList(keep, written)) {
      if (event instanceof LogEvent.LogTruncated truncated) {
        same = originals == null ? Math.min(same, truncated.endOffset()) : 0;
      } else if (event instanceof LogRestarted || event instanceof LogEvent.SnapshotInstalled) {
        same = 0;
      }
    }
    return same;
  }

  private void shortened() {
    verifiedOffset = Math.min(verifiedOffset, state().endOffset());
    inspectedBatches = Math.min(inspectedBatches, batches.size());
  }

  private void track(int number) {
    LogEvent event = events.get(number);
    LogState after = states.get(number + 1);
    long endBefore = states.get(number).endOffset();
    boolean emptied =
        event instanceof LogRestarted && after.isEmpty()
            || event instanceof LogEvent.SnapshotInstalled
            || after.compaction().highWatermark() < states.get(number).compaction().highWatermark();
    if (emptied) {
      batches.clear();
      inspectedBatches = 0;
      verifiedOffset = 0;
    } else if (event instanceof BatchesAppended appended && originals != null) {
      for (RecordBatch batch : appended.content().list()) {
        long from = batches.isEmpty() ? endBefore : Math.max(endBefore, last().end());
        originals
            .of(batch, from)
            .forEach(it -> batches.add(SimulatedBatch.of(it, chain(endBefore))));
      }
    } else if (event instanceof BatchesAppended appended) {
      for (RecordBatch batch : appended.content().list()) {
        batches.add(SimulatedBatch.of(batch, chain(endBefore)));
      }
    } else if (event instanceof LogEvent.LogTruncated truncated) {
      while (!batches.isEmpty() && last().end() > truncated.endOffset()) {
        batches.remove(batches.size() - 1);
      }
      shortened();
    } else if (event instanceof LogEvent.LogStartAdvanced advanced) {
      advanceStart(advanced.startOffset());
    } else if (event instanceof LogEvent.SnapshotTaken taken) {
      advanceStart(taken.startOffset());
    }
  }

  private void advanceStart(long offset) {
    int gone = 0;
    while (gone < batches.size() && batches.get(gone).end() <= offset) {
      gone++;
    }
    if (verifiedOffset < offset) {
      // The deleted records may have diverged, so hashes that include them can no longer be
      // compared.
      unchained = true;
    }
    if (gone < batches.size()) {
      batches.subList(0, gone).clear();
      inspectedBatches = Math.max(0, inspectedBatches - gone);
    }
  }

  private SimulatedBatch last() {
    return batches.get(batches.size() - 1);
  }

  private long chain(long endBefore) {
    if (unchained) {
      return 0;
    }
    if (batches.isEmpty()) {
      return endBefore == 0 ? SimulatedBatch.ROOT : 0;
    }
    return last().chain();
  }

  /** Returns the batch that contains the offset, or null if there is none. */
  SimulatedBatch batchContaining(long offset) {
    int index = indexOf(offset);
    return index < batches.size() && batches.get(index).base() <= offset
        ? batches.get(index)
        : null;
  }

  /** Returns the index of the first batch that ends after the offset. */
  int indexOf(long offset) {
    int low = 0;
    int high = batches.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (batches.get(middle).end() <= offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /**
   * Reads whole batches between the offsets. Like the real log, it returns the first batch even if
   * that exceeds the size limit.
   */
  ByteBuffer read(long from, long limit, int maxBytes) {
    if (originals != null) {
      return read(state(), from, limit, maxBytes);
    }
    int index = indexOf(from);
    if (index == batches.size() || batches.get(index).base() >= limit) {
      return NOTHING;
    }
    List<RecordBatch> found = new ArrayList<>();
    int bytes = 0;
    for (; index < batches.size() && batches.get(index).base() < limit; index++) {
      ByteBuffer batch = batches.get(index).bytes();
      if (bytes > 0 && bytes + batch.remaining() > maxBytes) {
        break;
      }
      found.add(RecordBatch.at(batch, batch.position()));
      bytes += batch.remaining();
    }
    return RecordBatches.join(found);
  }

  /** Reads a compacted log with the real reader, in its present state or an earlier one. */
  ByteBuffer read(LogState log, long from, long limit, int maxBytes) {
    try {
      return reader.read(log, from, limit, maxBytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the batches as a replica reads them for one request to read a stream. */
  StreamWalk.BatchSource randomAccess() {
    return originals != null
        ? reader.randomAccess(state())
        : offset ->
            RecordBatches.parse(read(offset, offset + 1, 1)).stream().findFirst().orElse(null);
  }

  /**
   * Presents the events to the real {@link BatchReader} as if they were in segment files, with an
   * index entry for each event.
   */
  private final class IndexedEvents implements JournalEntrySource {
    private static final int SLICE_BYTES = 200;

    @Override
    public void read(String id, long from, Visitor visitor) {
      readEvents(from, visitor);
    }

    @Override
    public long findEventNear(String id, OffsetSearch search) {
      for (long event = Math.min(written, search.untilSequenceNr() - 1);
          event > search.fromSequenceNr();
          event--) {
        ByteBuffer batches = batchesOf(event);
        if (batches.hasRemaining()
            && search.canStartAt(event, batches.getLong(0), isCompacted(event))) {
          return event;
        }
      }
      return search.fromSequenceNr();
    }

    @Override
    public LoadedBlock readIndexed(String id, OffsetSearch first) {
      long event = findEventNear(id, first);
      ByteBuffer batches = batchesOf(event);
      return search -> {
        for (RecordSlice slice : RecordSlice.split(batches, SLICE_BYTES)) {
          RecordBatch batch =
              slice.batchAt(batches.slice(slice.position(), slice.length()), search.offset());
          if (batch != null && search.matches(event, batch, isCompacted(event))) {
            return batch;
          }
        }
        return null;
      };
    }

    private boolean isCompacted(long sequenceNr) {
      return events.get((int) sequenceNr - 1) instanceof LogEvent.BatchesCompacted;
    }

    private ByteBuffer batchesOf(long sequenceNr) {
      LogEvent event = events.get((int) sequenceNr - 1);
      if (event instanceof LogEvent.BatchesCompacted compacted) {
        return compacted.content().buffer().slice();
      }
      return event instanceof BatchesAppended appended ? appended.batches().slice() : NOTHING;
    }
  }

  /**
   * Passes the events from this sequence number on to the visitor. An event counts as deleted as
   * soon as the log's state allows its deletion.
   */
  private void readEvents(long from, JournalEntrySource.Visitor visitor) {
    long next = Math.max(from, state().firstLiveSequenceNr());
    while (next <= written
        && visitor.visit(
            next,
            encoded
                .computeIfAbsent(events.get((int) next - 1), SimulatedLog::encode)
                .duplicate())) {
      next++;
    }
  }

  private static ByteBuffer encode(LogEvent event) {
    ByteBuffer bytes = ByteBuffer.allocate(LogEventCodec.sizeOf(event));
    LogEventCodec.encode(event, bytes);
    return bytes.flip();
  }

  @Override
  public String toString() {
    LogState state = state();
    return "[%s, %s) hw %s epochs %s"
        .formatted(state.startOffset(), state.endOffset(), state.highWatermark(), state.epochs());
  }
}
