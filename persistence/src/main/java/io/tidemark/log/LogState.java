package io.tidemark.log;

import io.tidemark.log.LogEvent.BatchesAppended;
import io.tidemark.log.LogEvent.HighWatermarkCheckpointed;
import io.tidemark.log.LogEvent.LeaderEpochStarted;
import io.tidemark.log.LogEvent.LogRestarted;
import io.tidemark.log.LogEvent.LogStartAdvanced;
import io.tidemark.log.LogEvent.LogTruncated;
import io.tidemark.log.LogEvent.QuorumVote;
import io.tidemark.log.LogEvent.SnapshotInstalled;
import io.tidemark.log.LogEvent.SnapshotTaken;
import io.tidemark.log.LogEvent.VoteRecorded;
import io.tidemark.log.LogEvent.VotersRecorded;
import io.tidemark.record.RecordBatch;
import java.util.List;

/**
 * All facts about a log that are known without reading its records. It is the result of applying
 * its {@link LogEvent}s.
 *
 * <p>Immutable, and cheap to append to. Invariants: start ≤ high watermark ≤ end; epochs and index
 * points lie within [start, end].
 *
 * @param sequenceNr the number of events so far, which is the last sequence number in the journal
 * @param startOffset the first offset that readers can fetch
 * @param endOffset the log end offset (LEO): the offset of the next record
 * @param highWatermark the last high watermark checkpoint, which may be older than the newest known
 *     high watermark
 * @param bytes total size of all batches that were ever appended
 */
public record LogState(
    long sequenceNr,
    long startOffset,
    long endOffset,
    long highWatermark,
    long bytes,
    LeaderEpochs epochs,
    ProducerStates producers,
    QuorumLogState quorum,
    Layout layout) {

  public static final LogState EMPTY =
      new LogState(
          0,
          0,
          0,
          0,
          0,
          LeaderEpochs.EMPTY,
          ProducerStates.EMPTY,
          QuorumLogState.NONE,
          Layout.EMPTY);

  /** The vote of a quorum member. */
  public QuorumVote vote() {
    return quorum.vote();
  }

  /** The voters of a quorum at this log's end; empty when unknown. */
  public List<Voter> voters() {
    return quorum.voterSets().latest();
  }

  /** The snapshot that replaces the records before the log's start. */
  public LogSnapshot snapshot() {
    return quorum.snapshot();
  }

  public Transactions transactions() {
    return producers.transactions();
  }

  /**
   * All transactions that began below the returned offset have a marker below the high watermark
   * (KIP-98).
   */
  public long lastStableOffset(long currentHighWatermark) {
    return Math.min(
        currentHighWatermark,
        Math.max(startOffset, transactions().firstUnstable(currentHighWatermark)));
  }

  public LogState with(Transactions others) {
    return new LogState(
        sequenceNr,
        startOffset,
        endOffset,
        highWatermark,
        bytes,
        epochs,
        producers.with(others),
        quorum,
        layout);
  }

  public boolean isEmpty() {
    return startOffset == endOffset;
  }

  /**
   * The epoch of the last record; for an empty log the latest epoch; −1 when unknown. A follower
   * sends it as lastFetchedEpoch. Directly after a snapshot, the last record may be one that the
   * snapshot replaces.
   */
  public int lastEpoch() {
    return epochs.isEmpty() ? quorum.startEpoch() : epochs.latest();
  }

  public LeaderEpochs.OffsetsForLeaderEpoch endOffsetFor(int epoch) {
    return epochs.endOffsetFor(epoch, endOffset);
  }

  /**
   * The start offset after retention has removed records that are too many or too old. It moves in
   * steps of 1 to 64 MiB, depending on the log's size, like Kafka's retention moves in segments. If
   * all records are too old, it moves to the limit.
   *
   * @param retentionBytes size of the records to keep; −1 keeps all
   * @param oldestTimestamp records with this timestamp or a later one are kept, in ms since the
   *     epoch; {@link Long#MIN_VALUE} keeps all
   * @param limit the maximum for the result
   */
  public long startAfterRetention(long retentionBytes, long oldestTimestamp, long limit) {
    int expired = layout.expiredSpans(retentionBytes, oldestTimestamp);
    if (expired == 0) {
      return startOffset;
    }
    boolean all = expired == layout.index().size();
    long next = all ? endOffset : layout.index().point(expired).offset();
    return Math.max(startOffset, Math.min(next, limit));
  }

  /** The lowest sequence number of an event that reads of this log need. */
  public long firstLiveSequenceNr() {
    return layout.index().isEmpty() ? sequenceNr + 1 : layout.index().point(0).sequenceNr();
  }

  /**
   * How many bytes must be appended or deleted before a new snapshot is worth its cost. Snapshots
   * then take less than 1% of the log's size.
   */
  long bytesWorthASnapshot() {
    long index = (long) OffsetIndex.POINT_BYTES * layout.index().size();
    long aborted = transactions().aborted().estimatedBytes();
    return Math.max(Layout.SMALLEST_SPAN, 100 * (index + aborted));
  }

  /**
   * Size of the batches in events before {@link #firstLiveSequenceNr}, including deleted events.
   */
  public long deadBytes() {
    return layout.firstPosition();
  }

  /**
   * @throws IllegalStateException when the event cannot follow this state. That is a bug in the
   *     code that wrote it, and continuing would hide a gap in the log
   */
  public LogState apply(LogEvent event) {
    long seq = sequenceNr + 1;
    if (event instanceof BatchesAppended appended) {
      return append(appended, seq);
    } else if (event instanceof LeaderEpochStarted started) {
      require(started.startOffset() == endOffset, event);
      return with(
          seq, startOffset, endOffset, highWatermark, epochs.assign(started.epoch(), endOffset));
    } else if (event instanceof LogTruncated truncated) {
      return truncate(truncated, seq);
    } else if (event instanceof LogRestarted restarted) {
      return restart(restarted.startOffset(), LeaderEpochs.EMPTY, quorum, seq);
    } else if (event instanceof SnapshotTaken taken) {
      return snapshotTaken(taken, seq);
    } else if (event instanceof SnapshotInstalled installed) {
      LogSnapshot snapshot = installed.snapshot();
      long start = snapshot.endOffset();
      QuorumLogState part =
          quorum.with(VoterSets.of(snapshot.voters())).with(snapshot, snapshot.epoch());
      return restart(start, LeaderEpochs.EMPTY.assign(snapshot.epoch(), start), part, seq);
    } else if (event instanceof HighWatermarkCheckpointed checkpoint) {
      return with(seq, startOffset, endOffset, clampHw(checkpoint.highWatermark()), epochs);
    } else if (event instanceof LogStartAdvanced advanced) {
      return advanceStart(advanced, seq);
    } else if (event instanceof VoteRecorded recorded) {
      return with(seq, quorum.with(recorded.vote()));
    } else if (event instanceof VotersRecorded recorded) {
      return with(seq, quorum.with(VoterSets.of(recorded.voters())));
    }
    throw new IllegalStateException("unknown event " + event);
  }

  private LogState restart(long start, LeaderEpochs newEpochs, QuorumLogState part, long seq) {
    return new LogState(
        seq,
        start,
        start,
        start,
        bytes,
        newEpochs,
        ProducerStates.EMPTY,
        part,
        layout.restart(seq));
  }

  private LogState snapshotTaken(SnapshotTaken event, long seq) {
    LogSnapshot snapshot = event.snapshot();
    long start = event.startOffset();
    boolean holds =
        startOffset <= start && start <= snapshot.endOffset() && snapshot.endOffset() <= endOffset;
    require(holds, event);
    int before = start > startOffset ? epochs.epochAt(start - 1) : quorum.startEpoch();
    return new LogState(
        seq,
        start,
        endOffset,
        Math.max(highWatermark, snapshot.endOffset()),
        bytes,
        epochs.truncateFromStart(start),
        producers,
        quorum.with(snapshot, before),
        layout.truncateFromStart(start));
  }

  private LogState append(BatchesAppended event, long seq) {
    long start = startOffset;
    long end = endOffset;
    LeaderEpochs newEpochs = epochs;
    ProducerStates newProducers = producers;
    VoterSets newVoters = quorum.voterSets();
    List<RecordBatch> batches = event.content().list();
    require(!batches.isEmpty(), event);
    for (RecordBatch batch : batches) {
      boolean firstOfEmptyLog =
          start == end && batch.baseOffset() <= start && start <= batch.lastOffset();
      require(batch.baseOffset() == end || firstOfEmptyLog, event);
      newEpochs = newEpochs.assign(batch.leaderEpoch(), Math.max(start, batch.baseOffset()));
      newProducers = newProducers.append(batch, batch.baseOffset(), event.highWatermark());
      newVoters = newVoters.append(batch);
      end = batch.nextOffset();
    }
    int size = event.batches().remaining();
    MaxTimestamp newest = MaxTimestamp.of(batches, event.appendedAt());
    Layout newLayout = layout.append(batches.get(0).baseOffset(), seq, size, newest);
    long hw = Math.max(start, Math.min(event.highWatermark(), end));
    QuorumLogState newQuorum = quorum.with(newVoters.committed(hw));
    return new LogState(
        seq, start, end, hw, bytes + size, newEpochs, newProducers, newQuorum, newLayout);
  }

  private LogState truncate(LogTruncated event, long seq) {
    long end = event.endOffset();
    require(startOffset <= end && end <= endOffset, event);
    if (end == endOffset) {
      // Only truncates the epochs: an epoch that started without a record has an entry at the
      // log's end.
      return with(seq, startOffset, end, highWatermark, epochs.truncateFromEnd(end));
    }
    return new LogState(
        seq,
        startOffset,
        end,
        Math.min(highWatermark, end),
        bytes,
        epochs.truncateFromEnd(end),
        producers.truncateFromEnd(end),
        quorum.with(quorum.voterSets().truncateFromEnd(end)),
        layout.truncateFromEnd(end, seq));
  }

  private LogState advanceStart(LogStartAdvanced event, long seq) {
    long start = event.startOffset();
    require(startOffset <= start && start <= endOffset, event);
    return new LogState(
        seq,
        start,
        endOffset,
        Math.max(highWatermark, start),
        bytes,
        epochs.truncateFromStart(start),
        producers.truncateFromStart(start),
        quorum,
        layout.truncateFromStart(start));
  }

  private LogState with(long seq, long start, long end, long hw, LeaderEpochs newEpochs) {
    return new LogState(seq, start, end, hw, bytes, newEpochs, producers, quorum, layout);
  }

  private LogState with(long seq, QuorumLogState newQuorum) {
    return new LogState(
        seq, startOffset, endOffset, highWatermark, bytes, epochs, producers, newQuorum, layout);
  }

  private long clampHw(long hw) {
    return Math.max(startOffset, Math.min(hw, endOffset));
  }

  private void require(boolean holds, LogEvent event) {
    if (!holds) {
      throw new IllegalStateException(
          "event does not fit the log: "
              + event
              + " on a log with offsets ["
              + startOffset
              + ", "
              + endOffset
              + ")");
    }
  }
}
