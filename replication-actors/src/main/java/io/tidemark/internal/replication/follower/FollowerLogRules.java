package io.tidemark.internal.replication.follower;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LeaderEpochs.OffsetsForLeaderEpoch;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The stateless checks with which a follower keeps a corrupt fetch response out of its log: batches
 * must be intact, continue at the log's end offset, and have leader epochs that neither decrease
 * nor exceed the current leader's. This class also calculates the offset at which a follower
 * truncates a log that has diverged from its leader's.
 */
public final class FollowerLogRules {
  private FollowerLogRules() {}

  /**
   * Returns the offset at which to truncate a log that has diverged from the leader's. One
   * truncation may not be enough: the next fetch checks the log again with its new last epoch
   * (KIP-279).
   *
   * @param leaderEpoch the highest epoch in the leader's log that is not above the requested one
   * @param leaderEnd end of that epoch in the leader's log
   */
  static long cutAt(LogState log, long highWatermark, int leaderEpoch, long leaderEnd) {
    if (log.epochs().isEmpty()) {
      return highWatermark;
    }
    OffsetsForLeaderEpoch own = log.endOffsetFor(leaderEpoch);
    if (!own.isDefined()) {
      return clamp(log, leaderEnd);
    }
    if (own.epoch() != leaderEpoch) {
      return clamp(log, own.endOffset());
    }
    return clamp(log, Math.min(own.endOffset(), leaderEnd));
  }

  /**
   * Returns the event that deletes a follower's records below the leader's log start offset. If
   * that empties the log, uncommitted records of older epochs can no longer be compared with the
   * leader's, so the log is restarted, which also drops their producer state. Otherwise the replica
   * could acknowledge the retry of a lost batch, or wait for a transaction marker that it has
   * missed.
   */
  static LogEvent startAt(LogState log, long start, long highWatermark, int leaderEpoch) {
    boolean uncompared =
        start == log.endOffset() && highWatermark < start && log.lastEpoch() < leaderEpoch;
    return uncompared ? new LogEvent.LogRestarted(start) : new LogEvent.LogStartAdvanced(start);
  }

  /** Limits the offset to the range from the log start offset to the log end offset. */
  private static long clamp(LogState log, long offset) {
    return Math.max(log.startOffset(), Math.min(offset, log.endOffset()));
  }

  /**
   * The result of validating the batches of a fetch response.
   *
   * @param good the batches that may be appended
   * @param problem why the next batch is invalid; null when all are valid
   */
  public record ValidatedBatches(ParsedBatches good, @Nullable String problem) {}

  /**
   * Describes an offset in a successful response that no leader's log can have, or returns null.
   * Following such an offset would delete records that the follower must keep.
   */
  static @Nullable String problemOfOffsets(FetchResponse response) {
    if (response.error() != ErrorCode.NONE) {
      return null;
    }
    if (response.logStartOffset() > response.highWatermark()) {
      return "a log start offset above the high watermark";
    }
    if (response.cleaned().highWatermark() > response.highWatermark()) {
      return "a cleaned high watermark above the high watermark";
    }
    if (response.archived().localStartOffset() > response.highWatermark()) {
      return "a local start offset above the high watermark";
    }
    return null;
  }

  /** Returns the batches that continue the log, up to the first invalid one. */
  public static ValidatedBatches check(LogState log, ByteBuffer records, int ownEpoch) {
    ByteBuffer rest = records.duplicate();
    long expected = log.endOffset();
    boolean empty = log.isEmpty();
    int good = rest.position();
    int epoch = log.lastEpoch();
    String problem = null;
    List<RecordBatch> batches = new ArrayList<>();
    while (problem == null && good < rest.limit()) {
      try {
        RecordBatch batch = RecordBatch.at(rest, good);
        problem = problemOf(batch, log, expected, empty, ownEpoch);
        if (problem == null && batch.leaderEpoch() < epoch) {
          problem =
              "batch with epoch " + batch.leaderEpoch() + " after a batch with epoch " + epoch;
        }
        if (problem == null) {
          epoch = batch.leaderEpoch();
          expected = batch.nextOffset();
          empty = false;
          batches.add(batch);
          good += batch.sizeInBytes();
        }
      } catch (CorruptRecordException e) {
        problem = e.getMessage();
      }
    }
    return new ValidatedBatches(new ParsedBatches(rest.limit(good).slice(), batches), problem);
  }

  /**
   * Describes why a batch does not fit its place in the log; null when it does.
   *
   * @throws CorruptRecordException when the batch itself is damaged
   */
  private static @Nullable String problemOf(
      RecordBatch batch, LogState log, long expected, boolean empty, int ownEpoch) {
    // The log start offset may lie inside a batch, which the leader sends as a whole.
boolean holdsStart =
        empty && batch.baseOffset() <= log.startOffset() && log.startOffset() <= batch.lastOffset();
    if (batch.baseOffset() != expected && !holdsStart) {
      return "batch at offset " + batch.baseOffset() + " where " + expected + " is expected";
    }
    if (batch.leaderEpoch() > ownEpoch) {
      return "batch with epoch " + batch.leaderEpoch() + " from a leader with epoch " + ownEpoch;
    }
    // Only compaction leaves gaps between the offsets within a batch.
if (batch.recordCount() != batch.lastOffsetDelta() + 1
        && batch.nextOffset() > log.cleaning().highWatermark()) {
      return "batch at offset " + batch.baseOffset() + " has a gap";
    }
    batch.validate();
    return null;
  }
}
