package io.tidemark.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.log.LogEvent.LogStartAdvanced;
import io.tidemark.log.LogState;
import io.tidemark.protocol.DeleteRecordsRequest;
import io.tidemark.protocol.DeleteRecordsResponse;
import io.tidemark.replication.LeaderCore;
import io.tidemark.replication.LogWriter;
import io.tidemark.replication.ReplicaEffect;
import io.tidemark.replication.ReplicaSettings;
import io.tidemark.replication.Step;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * The start offset of a leader's log. Retention and delete requests advance it (KIP-107). Followers
 * learn it with their fetches.
 *
 * <p>Invariants: it is never above the high watermark, so only committed records are deleted. A
 * deletion is confirmed when all in-sync replicas have done it, so that no later leader has the
 * records.
 */
final class LogStart {
  private static final int MAX_WAITING = 1_000;

  /**
   * Size of one journal file. A fast-growing log is checked after this many bytes, and not only at
   * intervals. Otherwise the disk would have to delete all records of an interval together.
   */
  private static final long CHECK_BYTES = 64L << 20;

  /** How long a deletion may wait for the in-sync replicas before its result counts as unknown. */
  private static final long TIMEOUT_NANOS = 30_000 * ReplicaSettings.NANOS_PER_MS;

  private record Waiting(long token, long offset, long deadlineNanos) {}

  private final LeaderCore leader;
  private final InSyncReplicas isr;
  private final LogWriter writer;
  private final List<Waiting> waiting = new ArrayList<>();

  /** The highest start offset that is written or being written. */
  private long requestedStart;

  /** Total appended bytes at the last retention check. */
  private long checkedAtBytes;

  LogStart(LeaderCore leader, InSyncReplicas isr, LogWriter writer) {
    this.leader = leader;
    this.isr = isr;
    this.writer = writer;
    this.requestedStart = writer.log().startOffset();
    this.checkedAtBytes = writer.log().bytes();
  }

  /**
   * @param wallClockMs ms since the epoch; a clock that is ahead deletes records early
   */
  void checkRetention(TopicRules topic, long wallClockMs, Step step) {
    LogState log = writer.log();
    checkedAtBytes = log.bytes();
    long oldest =
        topic.retentionMs() == TopicRules.UNLIMITED
            ? Long.MIN_VALUE
            : wallClockMs - topic.retentionMs();
    long start = log.startAfterRetention(topic.retentionBytes(), oldest, leader.highWatermark());
    if (start > requestedStart) {
      step.add(
          new ReplicaEffect.Report(
              false,
              "retention deletes the offsets %d to %d".formatted(log.startOffset(), start - 1)));
    }
    advance(start, step);
  }

  void delete(long token, DeleteRecordsRequest request, Step step) {
    long highWatermark = leader.highWatermark();
    long offset = request.offset() == -1 ? highWatermark : request.offset();
    ErrorCode error = leader.checkEpoch(request.leaderEpoch());
    if (error == ErrorCode.NONE && (offset < 0 || offset > highWatermark)) {
      error = ErrorCode.OFFSET_OUT_OF_RANGE;
    }
    if (error == ErrorCode.NONE && waiting.size() >= MAX_WAITING) {
      error = ErrorCode.REQUEST_TIMED_OUT;
    }
    if (error != ErrorCode.NONE) {
      fail(token, error, step);
      return;
    }
    waiting.add(new Waiting(token, offset, step.now() + TIMEOUT_NANOS));
    advance(offset, step);
    confirm(step);
  }

  private void advance(long start, Step step) {
    if (start > requestedStart) {
      requestedStart = start;
      writer.write(new LogStartAdvanced(start), step);
    }
  }

  /** The log has grown, or its start has moved. */
  void persisted(Step step) {
    if (writer.log().bytes() - checkedAtBytes >= CHECK_BYTES) {
      checkedAtBytes = writer.log().bytes();
      step.add(new ReplicaEffect.CheckRetention());
    }
    confirm(step);
  }

  /** Confirms deletions after the start of a log or the in-sync replicas have changed. */
  void confirm(Step step) {
    if (waiting.isEmpty()) {
      return;
    }
    leader.sendLogStart(step);
    long start = writer.log().startOffset();
    long everywhere = Math.min(start, isr.lowestStart(leader.followers()));
    for (Iterator<Waiting> all = waiting.iterator(); all.hasNext(); ) {
      Waiting next = all.next();
      if (next.offset() > everywhere && step.now() >= next.deadlineNanos()) {
        all.remove();
        fail(next.token(), ErrorCode.REQUEST_TIMED_OUT, step);
      } else if (next.offset() <= everywhere) {
        all.remove();
        step.answer(
            next.token(), new DeleteRecordsResponse(ErrorCode.NONE, start, leader.currentLeader()));
      }
    }
  }

  long nextDeadline() {
    return waiting.isEmpty() ? Long.MAX_VALUE : waiting.get(0).deadlineNanos();
  }

  void end(ErrorCode error, Step step) {
    waiting.forEach(each -> fail(each.token(), error, step));
    waiting.clear();
  }

  private void fail(long token, ErrorCode error, Step step) {
    step.answer(token, DeleteRecordsResponse.failed(error, leader.currentLeader()));
  }
}
