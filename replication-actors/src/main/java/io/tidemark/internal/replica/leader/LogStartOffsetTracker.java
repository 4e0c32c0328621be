package io.tidemark.internal.replica.leader;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.archive.CoveringObjects;
import static java.util.concurrent.TimeUnit.SECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.metadata.TieredStorageConfig;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.protocol.replica.DeleteRecordsResponse;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replica.model.ReplicaTopicConfig;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.LeaderCore;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Deletes old records on a partition's leader by advancing the log start offset, for retention or
 * on request (KIP-107). For a tiered topic, it also advances the local start offset, below which
 * records exist only in the object store. Followers learn both offsets from fetch responses.
 *
 * <p>Invariants: only committed records are deleted. A deletion is confirmed only when all in-sync
 * replicas have applied it, so that the records cannot reappear after a failover. If there is an
 * object store, a deletion waits until the records have been uploaded, unless the free disk space
 * is below {@code tidemark.storage.min-free-space}. Tiered storage removes local records only after
 * their upload, even on a full disk.
 */
public final class LogStartOffsetTracker {
  private static final int MAX_WAITING = 1_000;

  /**
   * Size of one journal file. A fast-growing log is checked after this many bytes, and not only at
   * intervals. Otherwise the disk would have to delete all records of an interval together.
   */
  private static final long CHECK_BYTES = 64L << 20;

  /** How long a deletion may wait for the in-sync replicas before its result counts as unknown. */
  private static final long TIMEOUT_NANOS = SECONDS.toNanos(30);

  private record Waiting(long token, long offset, long deadlineNanos) {}

  private final LeaderCore leader;
  private final InSyncReplicas isr;
  private final LogWriter writer;

  /** The uploads for which deletions must wait; null without an object store. */
  private final @Nullable UploadScheduler uploads;

  private final List<Waiting> waiting = new ArrayList<>();

  /** The highest start offset that is written or waits for its write. */
  private long requestedStart;

  private long requestedLocalStart;

  /** The log start offset and local start offset that were last passed to the log writer. */
  private long writtenStart;

  private long writtenLocalStart;

  /**
   * The highest offset of any DeleteRecords request. The deletion may still be waiting for an
   * upload.
   */
  private long deletedTo;

  /** Total appended bytes at the last retention check. */
  private long checkedAtBytes;

  public LogStartOffsetTracker(
      LeaderCore leader, InSyncReplicas isr, LogWriter writer, @Nullable UploadScheduler uploads) {
    this.uploads = uploads;
    this.leader = leader;
    this.isr = isr;
    this.writer = writer;
    this.requestedStart = writer.log().startOffset();
    this.checkedAtBytes = writer.log().bytes();
  }

  /** Deletes the records that exceed the topic's retention limits, and the local copies of tiered records that exceed its local limits. */
  public void checkRetention(
      ReplicaTopicConfig topic, ReplicaInput.CheckRetention check, ReplicaStep step) {
    LogState log = writer.log();
    checkedAtBytes = log.bytes();
    long oldest = oldest(topic.retentionMs(), check);
    long expired =
        log.hasRemotePart()
            ? expiredObjects(log.startOffset(), topic.retentionBytes(), oldest)
            : log.startAfterRetention(topic.retentionBytes(), oldest, leader.highWatermark());
    long start = check.diskNearlyFull() ? expired : uploadedOf(expired);
    if (start > requestedStart) {
      step.add(
          ReplicaEffect.Report.info("retention deletes the offsets %s to %s".formatted(log.startOffset(), start - 1)));
    }
    advance(Math.max(start, withoutObjects()), step);
    if (uploads != null && check.diskNearlyFull()) {
      advance(deletedTo, step);
    }
    // A store that lacks tiered records may be configured by mistake. Keep the local records,
    // because the correct store would not have them.
    if (topic.tiering() != null
        && uploads != null
        && (!uploads.lacksTieredRecords() || check.diskNearlyFull())) {
      advanceLocalStart(topic.tiering(), check, step);
    }
  }

  /** Returns the oldest timestamp that the retention time still keeps. */
  private static long oldest(long retentionMs, ReplicaInput.CheckRetention check) {
    return retentionMs == ReplicaTopicConfig.UNLIMITED
        ? Long.MIN_VALUE
        : check.wallClockMs() - retentionMs;
  }

  /** Returns the offset up to which uploaded objects exceed the given limits, or {@code from} if none does or the store has not been listed yet. */
  private long expiredObjects(long from, long retentionBytes, long oldest) {
    if (uploads == null || uploads.cover() == null) {
      return from;
    }
    long limit = Math.min(uploads.archivedOffset(), leader.highWatermark());
    return uploads.cover().expiredTo(from, limit, retentionBytes, oldest);
  }

  /**
   * Deletes the local copies of uploaded records that exceed the local retention. If the topic used
   * to be compacted, this waits until the compacted part of the log has expired.
   */
  private void advanceLocalStart(
      TieredStorageConfig tiering, ReplicaInput.CheckRetention check, ReplicaStep step) {
    LogState log = writer.log();
    CoveringObjects objects = uploadedObjects();
if (objects == null) {
// Until the store has been listed, no record is known to be uploaded.
return; }
long from = Math.max(log.localStartOffset(), Math.max(requestedStart, requestedLocalStart));
    long local = expiredObjects(from, tiering.localBytes(), oldest(tiering.localMs(), check));
    if (local > from
        && log.startOffset()
            >= Math.max(log.cleaning().highWatermark(), objects.cleanedHighWatermark())) {
      requestedLocalStart = local;
      write(step);
    }
  }

  /**
   * Returns how far the log start offset can advance towards the given offset without deleting
   * records before their upload, and requests the upload of the rest.
   */
  private long uploadedOf(long start) {
    if (uploads == null) {
      return start;
    }
    uploads.request(start);
    return Math.min(start, uploads.archivedOffset());
  }

  /**
   * Returns the offset below which records are neither on the disk nor in the store. After an
   * unclean election, a tiered log's start offset may be lower than that, and must be advanced.
   */
  private long withoutObjects() {
    CoveringObjects objects = uploadedObjects();
return objects == null ? 0 : Math.min(objects.start(), writer.log().localStartOffset()); }

/** Returns the log's objects in the store, or null if there is no store or it has not been listed yet. */
private @Nullable CoveringObjects uploadedObjects() { return uploads == null ? null : uploads.cover(); }

  /** Continues the deletions that were waiting for an upload. */
  public void uploaded(ReplicaTopicConfig topic, ReplicaStep step) {
    advance(Math.max(withoutObjects(), uploadedOf(deletedTo)), step);
    if (topic.hasRetention()) {
      step.add(new ReplicaEffect.CheckRetention());
    }
  }

  /** Starts deleting the records below the requested offset. The response waits until all in-sync replicas have deleted them. */
  public void delete(long token, DeleteRecordsRequest request, ReplicaStep step) {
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
    waiting.add(new Waiting(token, offset, step.now() + TIMEOUT_NANOS));
    deletedTo = Math.max(deletedTo, offset);
    advance(uploadedOf(offset), step);
    if (requestedStart < offset) {
      // The deletion waits for an upload. The check finds out whether the disk is too full to wait.
      step.add(new ReplicaEffect.CheckRetention());
    }
    confirm(step);
  }

  /** Raises the log start offset to the given offset, and warns if that deletes records which have not been uploaded. */
  private void advance(long start, ReplicaStep step) {
    if (start > requestedStart) {
      if (uploads != null
          && start > Math.max(uploads.archivedOffset(), writer.log().localStartOffset())) {
        String message =
            "the disk is nearly full, so the offsets below %s are deleted before their upload; backups that need them stay incomplete";
        step.add(ReplicaEffect.Report.warning(message.formatted(start)));
      }
      requestedStart = start;
      write(step);
    }
  }

  /**
   * Writes the requested start offsets, unless an earlier deletion is still being written. Waiting
   * deletions share one write, because every upload can cause a deletion, and a queue of them would
   * delay appends.
   */
  private void write(ReplicaStep step) {
    LogState log = writer.log();
    if (log.startOffset() < writtenStart || log.localStartOffset() < writtenLocalStart) {
      return;
    }
    if (requestedStart > log.startOffset()) {
      writtenStart = requestedStart;
      writer.write(new LogStartAdvanced(requestedStart), step);
    }
    if (requestedLocalStart > Math.max(requestedStart, log.localStartOffset())) {
      writtenLocalStart = requestedLocalStart;
      writer.write(new LogEvent.LocalStartAdvanced(requestedLocalStart), step);
    }
  }

  /**
   * Continues waiting deletions after a log write, and checks retention if the log has grown
   * enough.
   */
  public void persisted(ReplicaStep step) {
    write(step);
    if (writer.log().bytes() - checkedAtBytes >= CHECK_BYTES) {
      checkedAtBytes = writer.log().bytes();
      step.add(new ReplicaEffect.CheckRetention());
    }
    confirm(step);
  }

  /**
   * Responds to the DeleteRecords requests that all in-sync replicas have applied, or that have timed
   * out.
   */
  public void confirm(ReplicaStep step) {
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

  public long nextDeadline() {
    return waiting.isEmpty() ? NEVER : waiting.get(0).deadlineNanos();
  }

  /** Fails all waiting DeleteRecords requests, because the leadership has ended. */
  public void end(ErrorCode error, ReplicaStep step) {
    waiting.forEach(each -> fail(each.token(), error, step));
    waiting.clear();
  }

  private void fail(long token, ErrorCode error, ReplicaStep step) {
    step.answer(token, DeleteRecordsResponse.failed(error, leader.currentLeader()));
  }
}
