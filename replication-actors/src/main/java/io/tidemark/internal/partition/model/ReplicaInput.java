package io.tidemark.internal.partition.model;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.CompactionStepResult;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An event to which a partition replica's decision logic, {@code ReplicaCore}, reacts: a request, a
 * response, new metadata, a timeout, or the result of I/O that it asked for. Receiving these as
 * values lets tests and the simulator control their order.
 */
public sealed interface ReplicaInput {

  /** The log is recovered. Sent once; the replica takes no role before that. */
  record LogRecovered(LogState log) implements ReplicaInput {}

  /** The event that was to be persisted is durable. */
  record LogPersisted(LogState log) implements ReplicaInput {}

  /** The log has failed. It is unknown whether it contains the event in flight. */
  record LogFailed() implements ReplicaInput {}

  /** The replica is no longer assigned to this broker, and its data must be deleted. */
  record Removed() implements ReplicaInput {}

  /** New metadata, or the same metadata again. */
  record ViewChanged(PartitionView view) implements ReplicaInput {}

  /**
   * A request from any sender.
   *
   * @param token identifies the request in the effect that responds to it
   * @param internal whether it comes from a coordinator on this broker, which may write to internal
   *     topics
   * @param wallClockMs ms since the epoch, comparable with records' timestamps
   */
  record RequestReceived(long token, ReplicaRequest<?> request, boolean internal, long wallClockMs)
      implements ReplicaInput {}

  /** The response to a request that this replica has sent, such as a fetch. */
  record ResponseReceived(long requestId, ReplicaResponse response) implements ReplicaInput {}

  /**
   * The controller's response to a proposed ISR.
   *
   * @param state the partition's new state; null on an error
   */
  record IsrResponseReceived(long requestId, ErrorCode error, @Nullable PartitionState state)
      implements ReplicaInput {
    public static IsrResponseReceived of(long requestId, ControllerResponse response) {
      var state = response instanceof ControllerResponse.PartitionAltered it ? it.state() : null;
      return new IsrResponseReceived(requestId, response.error(), state);
    }
  }

  /** The time of {@code ReplicaCore.nextDeadline} has come. */
  record TimePassed() implements ReplicaInput {}

  /** Records of this size were sent to a throttled follower. */
  record RecordsSent(int bytes) implements ReplicaInput {}

  /** An input for background work on the log: retention, compaction and backups. */
  sealed interface Maintenance extends ReplicaInput {}

  /**
   * The result of a {@code ReplicaEffect.UploadTask}. The backup module defines its content, and
   * the leader passes it to its {@code Uploads} without looking at it.
   */
  non-sealed interface UploadResult extends Maintenance {}

  /**
   * Time to check for records that can be deleted.
   *
   * @param wallClockMs ms since the epoch, comparable with records' timestamps
   */
  record CheckRetention(long wallClockMs, boolean diskNearlyFull) implements Maintenance {}

  /**
   * The result of {@code ReplicaEffect.EraseDeletedRecords}.
   *
   * @param failure why it failed; otherwise null
   */
  record ErasureCompleted(@Nullable String failure) implements Maintenance {}

  /**
   * Time to check whether compaction is due, as requested by {@code ReplicaEffect.CheckCompaction}.
   *
   * @param wallClockMs ms since the epoch, comparable with records' timestamps
   * @param salt secret and random, for the hashes of keys
   */
  record CheckCompaction(long wallClockMs, DiskSpace disk, UUID salt) implements Maintenance {}

  /**
   * The space on the replica's disk.
   *
   * @param freeBytes without the reserve for snapshots and deletions
   * @param rejectionReason why the node rejects records; null while it accepts them
   */
  record DiskSpace(long freeBytes, @Nullable String rejectionReason) {
    public static final DiskSpace UNLIMITED = new DiskSpace(Long.MAX_VALUE, null);

    public boolean nearlyFull() {
      return rejectionReason != null;
    }
  }

  /**
   * The result of {@code ReplicaEffect.RunCompactionStep}.
   *
   * @param progress null if the step failed
   * @param failure why it failed; otherwise null
   */
  record CompactionStepCompleted(
      @Nullable CompactionStepResult progress, @Nullable String failure, DiskSpace disk)
      implements Maintenance {}

  /**
   * Keeps compaction below this offset, because a reader on this node still needs the later
   * records. Those records are neither removed nor used to replace older records. An internal topic
   * is not compacted until its first limit arrives.
   *
   * @param noLagBytes the total size so far of the records that replace older records without
   *     waiting for the minimum compaction lag
   */
  record LimitCompaction(long offset, long noLagBytes) implements Maintenance {}

  /**
   * The result of {@code ReplicaEffect.ReadBackup}.
   *
   * @param event null when the log is complete, the read has failed, or it needs a large turn
   * @param failure null unless it has failed
   * @param lost whether it has failed for good, until somebody repairs the store or a setting
   * @param needsLargeTurn whether nothing was read because the partition is too large for a small
   *     turn
   */
  record BackupRead(
      long requestId,
      @Nullable LogEvent event,
      @Nullable String failure,
      boolean lost,
      boolean needsLargeTurn)
      implements Maintenance {

    public BackupRead(
        long requestId, @Nullable LogEvent event, @Nullable String failure, boolean lost) {
      this(requestId, event, failure, lost, /* needsLargeTurn= */ false);
    }

    public static BackupRead needingLargeTurn(long requestId) {
      return new BackupRead(requestId, null, null, /* lost= */ false, /* needsLargeTurn= */ true);
    }
  }
}
