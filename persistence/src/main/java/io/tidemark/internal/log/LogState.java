package io.tidemark.internal.log;

import io.tidemark.internal.format.EarlierProducers;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.HighWatermarkCheckpointed;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogEvent.SnapshotInstalled;
import io.tidemark.internal.log.LogEvent.SnapshotTaken;
import io.tidemark.internal.log.LogEvent.VoteRecorded;
import io.tidemark.internal.log.LogEvent.VotersRecorded;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.log.index.MaxTimestamp;
import io.tidemark.internal.log.index.OffsetIndex;
import io.tidemark.internal.log.producer.LogTransactions;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.record.RecordBatch;
import java.util.List;

/**
 * The event-sourced state of one replica's log: its offsets, leader epochs, producers and
 * transactions, and an index of where its batches are in the local journal. It results from
 * applying the log's {@link LogEvent}s, and contains everything that replication needs to make
 * decisions without reading the disk.
 *
 * <p>The state is immutable, so other threads can use it to read records while the log changes.
 *
 * <p>Invariant: {@code startOffset} ≤ {@code localStartOffset} ≤ {@code highWatermark} ≤ {@code
 * endOffset}.
 *
 * @param sequenceNr the number of events so far, which is the last sequence number in the journal
 * @param startOffset the first offset that readers can fetch
 * @param endOffset the log end offset (LEO): the offset of the next record
 * @param highWatermark the last high watermark checkpoint, which may be older than the newest known
 *     high watermark
 * @param bytes total size of all batches that were ever appended
 * @param layout the index of the batches that compaction has not rewritten
 * @param localStartOffset the first offset on the local disk. Records from {@code startOffset} up
 *     to it exist only in the object store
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
    LogLayout layout,
    CompactionState cleaning,
    long localStartOffset) {

  public LogState {
    localStartOffset = Math.max(startOffset, localStartOffset);
  }

  /** Creates the state of a log that has all its records on the local disk. */
  public LogState(
      long sequenceNr,
      long startOffset,
      long endOffset,
      long highWatermark,
      long bytes,
      LeaderEpochs epochs,
      ProducerStates producers,
      QuorumLogState quorum,
      LogLayout layout,
      CompactionState cleaning) {
    this(
        sequenceNr,
        startOffset,
        endOffset,
        highWatermark,
        bytes,
        epochs,
        producers,
        quorum,
        layout,
        cleaning,
        startOffset);
  }

  public static final LogState EMPTY =
      new LogState(/* sequenceNr= */ 0, /* startOffset= */ 0, /* endOffset= */ 0, /* highWatermark= */ 0, /* appendedBytes= */ 0,
          LeaderEpochs.EMPTY,
          ProducerStates.EMPTY,
          QuorumLogState.NONE,
          LogLayout.EMPTY,
          CompactionState.NONE);

  /** Returns this node's latest vote in the controller quorum. Only the metadata log has one. */
  public QuorumVote vote() {
    return quorum.vote();
  }

  /** Returns the controller quorum's voters as of this log's end, or an empty list if they are unknown. */
  public List<Voter> voters() {
    return quorum.voterSets().latest();
  }

  /** Returns the metadata snapshot that replaces the records before the start of the metadata log. */
  public QuorumLogSnapshot snapshot() {
    return quorum.snapshot();
  }

  public LogTransactions transactions() {
    return producers.transactions();
  }

  /**
   * Returns the last stable offset (KIP-98). Every transaction that began below it has a commit or
   * abort marker below the high watermark.
   */
  public long lastStableOffset(long currentHighWatermark) {
    return Math.min(
        currentHighWatermark,
        Math.max(startOffset, transactions().firstUnstable(currentHighWatermark)));
  }

  public LogState with(LogTransactions others) {
    return new LogState(
        sequenceNr,
        startOffset,
        endOffset,
        highWatermark,
        bytes,
        epochs,
        producers.with(others),
        quorum,
        layout,
        cleaning,
        localStartOffset);
  }

  public LogState with(CompactionState other) {
    return with(sequenceNr, producers, layout, other);
  }

  /**
   * Returns whether this replica has copied only a part of another replica's compacted log. It may
   * then lack both a key's removed value and the later record that superseded it, so its records
   * describe a state that never existed.
   */
  public boolean isHalfCopied() {
    return endOffset < cleaning.highWatermark();
  }

  /** Returns whether the journal's files may still contain deleted or truncated records, which only another compaction pass can erase. */
  public boolean hasResidue() {
    return startOffset > cleaning.range().start() || layout.hasDeadBatchesAround(cleaning.began());
  }

  /** Returns whether deleted or overwritten data may still be on disk, because records were appended or removed since compaction last erased such data. */
  public boolean mayHaveDataToErase() {
    return endOffset > cleaning.history().erasure().firstDirty() || hasResidue();
  }

  public boolean isEmpty() {
    return startOffset == endOffset;
  }

  /** Returns the log's latest leader epoch, or −1 if none is known. A follower sends it as {@code lastFetchedEpoch}. Directly after a metadata snapshot, it may be the epoch of a record that the snapshot replaces. */
  public int lastEpoch() {
    return epochs.isEmpty() ? quorum.startEpoch() : epochs.latest();
  }

  /** Returns where a leader epoch ends in this log; see {@link LeaderEpochs#endOffsetFor}. */
  public LeaderEpochs.OffsetsForLeaderEpoch endOffsetFor(int epoch) {
    return epochs.endOffsetFor(epoch, endOffset);
  }

  /**
   * Returns the start offset after applying retention by size and by age. The offset moves in steps
   * of 1 to 64 MiB, depending on the log's size, much as Kafka deletes whole segments. If all
   * records are too old, it moves to the limit.
   *
   * @param retentionBytes size of the records to keep; −1 keeps all
   * @param oldestTimestamp records with this timestamp or a later one are kept, in ms since the
   *     epoch; {@link Long#MIN_VALUE} keeps all
   * @param limit the maximum for the result
   */
  public long startAfterRetention(long retentionBytes, long oldestTimestamp, long limit) {
    LogLayout cleaned = cleaning.layout();
    long ofCleaned = retentionBytes < 0 ? -1 : Math.max(0, retentionBytes - layout.bytes());
    long next = cleaned.offsetOf(cleaned.expiredSpans(ofCleaned, oldestTimestamp), cleaning.end());
    int expired = layout.expiredSpans(retentionBytes, oldestTimestamp);
    // The compacted part is older, so it must have expired completely before anything else does.
if (next == cleaning.end() && expired > 0) {
      next = Math.max(next, layout.offsetOf(expired, endOffset));
    }
    return Math.max(startOffset, Math.min(next, limit));
  }

  /** Returns the sequence number of the oldest event that reads or a running compaction pass need. */
  public long firstLiveSequenceNr() {
    long first = layout.index().isEmpty() ? sequenceNr + 1 : layout.index().point(0).sequenceNr();
    return Math.min(first, cleaning.firstLiveSequenceNr());
  }

  /**
   * Returns how many bytes must be appended or deleted before a new snapshot is worth its cost. Snapshots
   * then take less than 1% of the log's size.
   */
  public long bytesWorthASnapshot() {
    long spans = (long) layout.index().size() + cleaning.layout().index().size();
    long index = OffsetIndex.POINT_BYTES * spans;
    long aborted = transactions().aborted().estimatedBytes();
    return Math.max(LogLayout.SMALLEST_SPAN, 100 * (index + aborted));
  }

  /** Returns the total size of the batches that no read needs any more, whether or not their events have been deleted. These are the batches before {@link #firstLiveSequenceNr}. */
  public long deadBytes() {
    CompactionState.Running pass = cleaning.running();
    return pass == null ? layout.firstPosition() + cleaning.deadBytes() : pass.deadBefore();
  }

  /** Returns the size of the batches that reads can return, as precisely as the index knows it. */
  public long liveBytes() {
    return layout.bytes() + cleaning.bytes();
  }

  /**
   * Returns the state that results from applying the log's next event.
   *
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
      return restart(restarted, seq);
    } else if (event instanceof LogEvent.CleaningStarted) {
      CompactionState.Running pass =
          new CompactionState.Running(seq, firstLiveSequenceNr(), deadBytes(), LogLayout.EMPTY);
      return with(seq, producers, layout, cleaning.started(pass));
    } else if (event instanceof LogEvent.CleaningStopped) {
      return with(seq, producers, layout, cleaning.stopped());
    } else if (event instanceof LogEvent.CleaningRecorded recorded) {
      return with(seq, producers, layout, cleaning.recorded(recorded, endOffset));
    } else if (event instanceof LogEvent.BatchesCleaned cleaned) {
      return cleaned(cleaned, seq);
    } else if (event instanceof SnapshotTaken taken) {
      return snapshotTaken(taken, seq);
    } else if (event instanceof SnapshotInstalled installed) {
      return installSnapshot(installed.snapshot(), seq);
    } else if (event instanceof HighWatermarkCheckpointed checkpoint) {
      return with(seq, startOffset, endOffset, clampHw(checkpoint.highWatermark()), epochs);
    } else if (event instanceof LogStartAdvanced advanced) {
      return advanceStart(advanced, seq);
    } else if (event instanceof LogEvent.LocalStartAdvanced advanced) {
      return advanceLocalStart(advanced, seq);
    } else if (event instanceof LogEvent.RemotePartInstalled installed) {
      return installRemotePart(installed, seq);
    } else if (event instanceof LogEvent.ProducersLearned learned) {
      return with(seq, producers.with(learned.earlier()), layout, cleaning);
    } else if (event instanceof LogEvent.ProducersAged aged) {
      return with(
          seq,
          producers.aged(Math.min(aged.highWatermark(), endOffset), aged.forgets()),
          layout,
          cleaning);
    } else if (event instanceof VoteRecorded recorded) {
      return with(seq, quorum.with(recorded.vote()));
    } else if (event instanceof VotersRecorded recorded) {
      return with(seq, quorum.with(VoterSets.of(recorded.voters())));
    }
    throw new IllegalStateException("unknown event " + event);
  }

  LogState with(EarlierProducers earlier) {
    return with(sequenceNr, producers.with(earlier), layout, cleaning);
  }

  /** Returns a copy whose records on the local disk begin at the offset. The high watermark is at least that offset, because only committed records are uploaded. */
  LogState withLocalStart(long offset) {
    return new LogState(
        sequenceNr,
        startOffset,
        endOffset,
        Math.max(highWatermark, offset),
        bytes,
        epochs,
        producers,
        quorum,
        layout,
        cleaning,
        offset);
  }

  /** Returns whether some records are only in the object store. */
  public boolean hasRemotePart() {
    return startOffset < localStartOffset;
  }

  /** Adds batches that compaction has written. If they complete the pass, the original batches of the compacted offsets are dropped. */
  private LogState cleaned(LogEvent.BatchesCleaned event, long seq) {
    CompactionState next = cleaning.cleaned(event, seq);
    boolean completesPass = next.pass() == seq;
if (!completesPass) {
      return with(seq, producers, layout, next);
    }
    long end = next.end();
    require(cleaning.end() <= end && end <= next.highWatermark(), event);
    require(
        cleaning.highWatermark() <= next.highWatermark() && next.highWatermark() <= endOffset,
        event);
    return with(
        seq,
        producers.truncateFromStart(end),
        layout.dropBefore(end, endOffset),
        next.truncateFromStart(startOffset));
  }

  /** Removes all records, and starts the log again at the event's offset. */
  private LogState restart(LogRestarted event, long seq) {
    // A log that skips batches cannot know which producers wrote them.
boolean skipsBatches = event.startOffset() > 0 || event.cleanedHighWatermark() > 0;
    return restart(event.startOffset(), LeaderEpochs.EMPTY, quorum, seq)
        .with(cleaning.restarted(event, seq))
        .with(skipsBatches ? EarlierProducers.UNKNOWN : EarlierProducers.NONE);
  }

  /** Returns a state without records or producers, whose next record gets the given offset. */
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
        layout.restart(seq),
        cleaning);
  }

  /** Stores a new metadata snapshot, and drops the records below the event's start offset. */
  private LogState snapshotTaken(SnapshotTaken event, long seq) {
    QuorumLogSnapshot snapshot = event.snapshot();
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
        layout.truncateFromStart(start),
        cleaning,
        localStartOffset);
  }

  /** Appends the event's batches, and updates the log end offset, the high watermark, the leader epochs, the producers and the index. */
  private LogState append(BatchesAppended event, long seq) {
    long start = startOffset;
    long end = endOffset;
    LeaderEpochs newEpochs = epochs;
    ProducerStates newProducers = producers;
    VoterSets newVoters = quorum.voterSets();
    List<RecordBatch> batches = event.content().list();
    require(!batches.isEmpty(), event);
    for (RecordBatch batch : batches) {
      // The log start offset can be inside a batch, which a follower still fetches whole.
boolean firstOfEmptyLog =
          start == end && batch.baseOffset() <= start && start <= batch.lastOffset();
      require(batch.baseOffset() == end || firstOfEmptyLog, event);
      newEpochs = newEpochs.assign(batch.leaderEpoch(), Math.max(start, batch.baseOffset()));
      newProducers = newProducers.append(batch, batch.baseOffset(), event.highWatermark());
      newVoters = newVoters.append(batch);
      end = batch.nextOffset();
    }
    int size = event.batches().remaining();
    MaxTimestamp maxTimestamp = MaxTimestamp.of(batches, event.appendedAt());
    boolean behindPass = layout.lastSpanPrecedes(cleaning.lastEvent());
    LogLayout newLayout =
        layout.append(batches.get(0).baseOffset(), seq, size, maxTimestamp, behindPass);
    long hw = Math.max(localStartOffset, Math.min(event.highWatermark(), end));
    QuorumLogState newQuorum = quorum.with(newVoters.committed(hw));
    return new LogState(
        seq,
        start,
        end,
        hw,
        bytes + size,
        newEpochs,
        newProducers,
        newQuorum,
        newLayout,
        cleaning.with(historyAfter(event)),
        localStartOffset);
  }

  /** Returns the compaction history after an append. It changes only if the log has a deadline for erasing deleted data ({@code max.compaction.lag.ms}). */
  private CompactionHistory historyAfter(BatchesAppended event) {
    CompactionHistory history = cleaning.history();
    boolean hasDeadline = history.erasure().since() > 0;
    if (!hasDeadline) {
return history;
}
boolean isCatchingUp = event.highWatermark() > endOffset;
return history.appended(event.content().list(), event.appendedAt(), isCatchingUp, !mayHaveDataToErase());
  }

  /** Removes the records from the event's offset on, together with their leader epochs and producer state. Truncating records that compaction has relied on empties the whole log. */
  private LogState truncate(LogTruncated event, long seq) {
    long end = event.endOffset();
    require(localStartOffset <= end && end <= endOffset, event);
    if (end < cleaning.highWatermark()) {
      // Compaction may have removed records in favour of later ones that are now being truncated.
      // The remaining log would lack both values, so it has to be fetched again.
      return restart(new LogRestarted(startOffset), seq);
    }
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
        layout.truncateFromEnd(end, seq),
        cleaning.stopped().with(cleaning.history().truncatedTo(end)),
        localStartOffset);
  }

  /** Raises the log start offset, and drops the epochs and index entries that are no longer needed. */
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
        layout.truncateFromStart(start),
        cleaning.truncateFromStart(start),
        localStartOffset);
  }

  /** Drops the local copies of records that are read from the object store from now on. */
private LogState advanceLocalStart(LogEvent.LocalStartAdvanced event, long seq) {
long localStart = Math.max(localStartOffset, event.localStartOffset());
require(localStart <= endOffset, event);
return with(seq, producers.truncateFromStart(localStart), layout.dropBefore(localStart, endOffset), cleaning.truncateFromStart(localStart)).withLocalStart(localStart);
}

/** Replaces the whole log with records that exist only in the object store. */
private LogState installRemotePart(LogEvent.RemotePartInstalled event, long seq) {
long start = event.startOffset();
long end = event.endOffset();
require(start <= end, event);
LogState empty = restart(new LogRestarted(start), seq);
return empty.with(seq, start, end, end, event.epochs()).with(seq, event.producers().with(EarlierProducers.UNKNOWN), empty.layout, empty.cleaning).withLocalStart(end);
}

/** Replaces the whole metadata log with a snapshot from another member of the quorum. */
private LogState installSnapshot(QuorumLogSnapshot snapshot, long seq) {
long start = snapshot.endOffset();
QuorumLogState newQuorum = quorum.with(VoterSets.of(snapshot.voters())).with(snapshot, snapshot.epoch());
return restart(start, LeaderEpochs.EMPTY.assign(snapshot.epoch(), start), newQuorum, seq);
}

private LogState with(long seq, long start, long end, long hw, LeaderEpochs newEpochs) {
    return new LogState(
        seq,
        start,
        end,
        hw,
        bytes,
        newEpochs,
        producers,
        quorum,
        layout,
        cleaning,
        localStartOffset);
  }

  private LogState with(
      long seq, ProducerStates newProducers, LogLayout appended, CompactionState cleaned) {
    return new LogState(
        seq,
        startOffset,
        endOffset,
        highWatermark,
        bytes,
        epochs,
        newProducers,
        quorum,
        appended,
        cleaned,
        localStartOffset);
  }

  private LogState with(long seq, QuorumLogState newQuorum) {
    return new LogState(
        seq,
        startOffset,
        endOffset,
        highWatermark,
        bytes,
        epochs,
        producers,
        newQuorum,
        layout,
        cleaning,
        localStartOffset);
  }

  /** Limits a high watermark to the range from the local start offset to the log end offset. */
  private long clampHw(long hw) {
    return Math.max(localStartOffset, Math.min(hw, endOffset));
  }

  /** Throws an {@link IllegalStateException} if a precondition of the event does not hold. */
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

  LogState with(CompactionHistory history) {
    return with(cleaning.with(history));
  }

  /** Returns a copy with the hourly high watermarks that show how long each producer has been idle. */
  LogState withProducerHours(List<Long> hours) {
    return with(sequenceNr, producers.withHours(hours), layout, cleaning);
  }
}
