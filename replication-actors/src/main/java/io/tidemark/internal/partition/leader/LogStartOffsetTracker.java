package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.protocol.replica.DeleteRecordsResponse;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.LeaderCore;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deletes old records on a partition's leader by advancing the log start offset, for retention or
 * on request (KIP-107). Followers learn that offset from fetch responses.
 *
 * <p>Invariants: only committed records are deleted. A deletion is confirmed only when all in-sync
 * replicas have applied it, so that the records cannot reappear after a failover. If there is an
 * object store, a deletion waits until the records have been uploaded, unless the free disk space
 * is below {@code tidemark.storage.min-free-space}.
 */
public final class LogStartOffsetTracker {
  private static final int MAX_WAITING = 1_000;

  /**
   * Size of one journal file. A fast-growing log is checked after this many bytes, and not only at
   * intervals. Otherwise the disk would have to delete all records of an interval together.
   */
  private static final long CHECK_BYTES = 64L << 20;

  /** The default of {@code message-timestamp-after-max}, which bounds an ordinary delay. */
  private static final long BLOCKED_WARNING_MS = HOURS.toMillis(1);

  /** How long a deletion may wait for the in-sync replicas before its result counts as unknown. */
  private static final long TIMEOUT_NANOS = SECONDS.toNanos(30);

  private record PendingDeletion(long token, long offset, long deadlineNanos) {}

  private final LeaderCore leader;
  private final InSyncReplicas isr;
  private final LogWriter writer;

  /** The uploads for which deletions must wait; null without an object store. */
  private final @Nullable Uploads uploads;

  private final List<PendingDeletion> waiting = new ArrayList<>();

  /** The highest start offset that is written or waits for its write. */
  private long requestedStart;

  /** The log start offset that was last passed to the log writer. */
  private long writtenStart;

  /**
   * The highest offset of any DeleteRecords request. The deletion may still be waiting for an
   * upload.
   */
  private long maxDeleteOffset;

  /** Total appended bytes at the last retention check. */
  private long checkedAtBytes;

  private boolean hasWarnedOfBlock;

  public LogStartOffsetTracker(
      LeaderCore leader, InSyncReplicas isr, LogWriter writer, @Nullable Uploads uploads) {
    this.uploads = uploads;
    this.leader = leader;
    this.isr = isr;
    this.writer = writer;
    this.requestedStart = writer.log().startOffset();
    this.checkedAtBytes = writer.log().appendedBytes();
  }

  /** Deletes the records that exceed the topic's retention limits. */
  public void checkRetention(
      ReplicaTopicConfig topic, ReplicaInput.CheckRetention check, ReplicaStep step) {
    LogState log = writer.log();
    checkedAtBytes = log.appendedBytes();
    long minTimestamp = minRetainedTimestamp(topic.retentionMs(), check);
    long expired =
        log.startAfterRetention(topic.retentionBytes(), minTimestamp, leader.highWatermark());
    long startOffset = check.diskNearlyFull() ? expired : limitToUploaded(expired);
    if (startOffset > requestedStart) {
      step.add(
          ReplicaEffect.Report.info(
              "retention deletes the offsets %s to %s"
                  .formatted(log.startOffset(), startOffset - 1)));
    }
    advanceLogStart(startOffset, step);
    if (uploads != null && check.diskNearlyFull()) {
      advanceLogStart(maxDeleteOffset, step);
    }
    if (topic.retentionMs() != ReplicaTopicConfig.UNLIMITED && expired < leader.highWatermark()) {
      warnIfBlocked(expired, minTimestamp, step);
    }
  }

  /** Warns once if a record from the future keeps the records behind it long after their time. */
  private void warnIfBlocked(long firstKeptOffset, long minTimestamp, ReplicaStep step) {
    boolean isBlocked =
        minTimestamp > 0
            && writer
                .log()
                .timeline()
                .truncateFromStart(firstKeptOffset)
                .hasRecordsBefore(minTimestamp - BLOCKED_WARNING_MS);
    if (isBlocked && !hasWarnedOfBlock) {
      String message =
          "expired records cannot be deleted, because they follow a record near offset %s whose timestamp or append time was in the future; correct the clock that wrote it, and use deleteRecords to delete it sooner";
      step.add(ReplicaEffect.Report.warning(message.formatted(firstKeptOffset)));
    }
    hasWarnedOfBlock = isBlocked;
  }

  /** Returns the oldest timestamp that the retention time still keeps. */
  private static long minRetainedTimestamp(long retentionMs, ReplicaInput.CheckRetention check) {
    return retentionMs == ReplicaTopicConfig.UNLIMITED
        ? Long.MIN_VALUE
        : check.wallClockMs() - retentionMs;
  }

  /**
   * Returns how far the log start offset can advance towards the given offset without deleting
   * records before their upload, and requests the upload of the rest.
   */
  private long limitToUploaded(long startOffset) {
    if (uploads == null) {
      return startOffset;
    }
    uploads.requestUpload(startOffset);
    return Math.min(startOffset, uploads.archivedOffset());
  }

  /** Continues the deletions that were waiting for an upload. */
  public void handleUploadProgress(ReplicaTopicConfig topic, ReplicaStep step) {
    advanceLogStart(limitToUploaded(maxDeleteOffset), step);
    if (topic.hasRetention()) {
      step.add(new ReplicaEffect.CheckRetention());
    }
  }

  /**
   * Starts deleting the records below the requested offset. The response waits until all in-sync
   * replicas have deleted them.
   */
  public void handleDeleteRecords(long token, DeleteRecordsRequest request, ReplicaStep step) {
    long highWatermark = leader.highWatermark();
    long offset = request.deletesAllCommitted() ? highWatermark : request.offset();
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
    waiting.add(new PendingDeletion(token, offset, step.now() + TIMEOUT_NANOS));
    maxDeleteOffset = Math.max(maxDeleteOffset, offset);
    advanceLogStart(limitToUploaded(offset), step);
    if (requestedStart < offset) {
      // The deletion waits for an upload. The check finds out whether the disk is too full to wait.
      step.add(new ReplicaEffect.CheckRetention());
    }
    completeDeletions(step);
  }

  /**
   * Raises the log start offset to the given offset, and warns if that deletes records which have
   * not been uploaded.
   */
  private void advanceLogStart(long startOffset, ReplicaStep step) {
    if (startOffset > requestedStart) {
      if (uploads != null && startOffset > uploads.archivedOffset()) {
        String message =
            "the disk is nearly full, so the offsets below %s are deleted before their upload; backups that need them stay incomplete";
        step.add(ReplicaEffect.Report.warning(message.formatted(startOffset)));
      }
      requestedStart = startOffset;
      writeStartOffset(step);
    }
  }

  /**
   * Writes the requested start offset, unless an earlier deletion is still being written. Waiting
   * deletions share one write, because every upload can cause a deletion, and a queue of them would
   * delay appends.
   */
  private void writeStartOffset(ReplicaStep step) {
    LogState log = writer.log();
    if (log.startOffset() < writtenStart) {
      return;
    }
    if (requestedStart > log.startOffset()) {
      writtenStart = requestedStart;
      writer.write(new LogStartAdvanced(requestedStart), step);
    }
  }

  /**
   * Continues waiting deletions after a log write, and checks retention if the log has grown
   * enough.
   */
  public void handlePersisted(ReplicaStep step) {
    writeStartOffset(step);
    if (writer.log().appendedBytes() - checkedAtBytes >= CHECK_BYTES) {
      checkedAtBytes = writer.log().appendedBytes();
      step.add(new ReplicaEffect.CheckRetention());
    }
    completeDeletions(step);
  }

  /**
   * Responds to the DeleteRecords requests that all in-sync replicas have applied, or that have
   * timed out.
   */
  public void completeDeletions(ReplicaStep step) {
    if (waiting.isEmpty()) {
      return;
    }
    leader.sendLogStartOffset(step);
    long startOffset = writer.log().startOffset();
    long replicatedStart = Math.min(startOffset, isr.minLogStartOffset(leader.followers()));
    for (Iterator<PendingDeletion> iterator = waiting.iterator(); iterator.hasNext(); ) {
      PendingDeletion deletion = iterator.next();
      if (deletion.offset() > replicatedStart && step.now() >= deletion.deadlineNanos()) {
        iterator.remove();
        fail(deletion.token(), ErrorCode.REQUEST_TIMED_OUT, step);
      } else if (deletion.offset() <= replicatedStart) {
        iterator.remove();
        step.respond(
            deletion.token(),
            new DeleteRecordsResponse(ErrorCode.NONE, startOffset, leader.currentLeader()));
      }
    }
  }

  public long nextDeadline() {
    return waiting.isEmpty() ? NEVER : waiting.get(0).deadlineNanos();
  }

  /** Fails all waiting DeleteRecords requests, because the leadership has ended. */
  public void failAll(ErrorCode error, ReplicaStep step) {
    waiting.forEach(deletion -> fail(deletion.token(), error, step));
    waiting.clear();
  }

  private void fail(long token, ErrorCode error, ReplicaStep step) {
    step.respond(token, DeleteRecordsResponse.failed(error, leader.currentLeader()));
  }
}
