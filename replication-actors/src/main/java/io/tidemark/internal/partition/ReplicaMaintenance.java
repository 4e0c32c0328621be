package io.tidemark.internal.partition;

import static io.tidemark.internal.time.Deadlines.NEVER;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.compaction.CompactionStatus;
import io.tidemark.internal.partition.compaction.ReplicaCompactor;
import io.tidemark.internal.partition.compaction.UploadCompactionLimit;
import io.tidemark.internal.partition.leader.Uploads;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.FetchResponse.Archived;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The work that a replica does on its log besides replicating it: retention, erasure, compaction,
 * uploads for backups, and reading the records of one entity or state machine. {@link ReplicaCore}
 * passes these inputs here, so that it deals only with roles and replication itself.
 *
 * <p>Compaction continues across the replica's roles, whereas only a leader uploads. This class
 * connects the two, because a backup needs the records as they were written: it tells compaction
 * how far the log is uploaded, and tells the leader which upload compaction is waiting for.
 *
 * <p>Invariant: compaction runs only while the replica has its log and its metadata, and has not
 * stopped.
 */
final class ReplicaMaintenance {
  private final ReplicaSettings settings;
  private final ReplicationThrottle throttle;
  private final Runnable compactionWakeUp;

  /** Null if the node has no object store, so that compaction need not wait for uploads. */
  private final Uploads.@Nullable Factory uploadsFactory;

  /** Compacts the log in every role; null until the log is recovered. */
  private @Nullable ReplicaCompactor compactor;

  /** Erases deleted records in every role; null until the log is recovered, and after the stop. */
  private @Nullable ErasureSchedule erasure;

  /**
   * The partition's latest metadata; null until it first arrives, and once the replica has stopped.
   */
  private @Nullable PartitionView view;

  /** The latest {@link ReplicaInput.LimitCompaction}. Its offset is −1 until one has arrived. */
  private ReplicaInput.LimitCompaction compactionLimit = new ReplicaInput.LimitCompaction(-1, 0);

  ReplicaMaintenance(
      ReplicaSettings settings,
      ReplicationThrottle throttle,
      Runnable compactionWakeUp,
      Uploads.@Nullable Factory uploadsFactory) {
    this.settings = settings;
    this.throttle = throttle;
    this.compactionWakeUp = compactionWakeUp;
    this.uploadsFactory = uploadsFactory;
  }

  void handleLogRecovered(LogWriter writer, ReplicaStep step) {
    erasure = new ErasureSchedule(writer, settings.retentionCheckMs(), step.now());
    compactor =
        new ReplicaCompactor(
            writer, throttle.compaction(), compactionWakeUp, settings.retentionCheckMs());
  }

  void handleViewChange(PartitionView newView) {
    view = newView;
  }

  /**
   * Passes an input for background work to the current role or the compactor. An input for a role
   * that has ended is dropped.
   */
  void handleInput(ReplicaInput.Maintenance input, ReplicaRole role, ReplicaStep step) {
    switch (input) {
      case ReplicaInput.CheckRetention check -> {
        if (role instanceof PartitionLeaderRole leaderRole) {
          leaderRole.checkRetention(check, step);
        }
      }
      case ReplicaInput.ErasureCompleted result -> {
        if (erasure != null) {
          erasure.handleResult(result.failure(), step);
        }
      }
      case ReplicaInput.CheckCompaction check -> {
        if (mayCompact()) {
          Map<Integer, FollowerProgress> followers =
              role instanceof PartitionLeaderRole leaderRole
                  ? leaderRole.leader().followers()
                  : Map.of();
          compactor().maybeStartPass(check, followers, step);
        }
      }
      case ReplicaInput.CompactionStepCompleted result ->
          compactor().handleStepResult(result, step);
      case ReplicaInput.LimitCompaction limit -> compactionLimit = limit;
      case ReplicaInput.UploadResult result -> {
        if (role instanceof PartitionLeaderRole leaderRole) {
          leaderRole.handleUploadResult(result, step);
        }
      }
      case ReplicaInput.BackupRead read -> {
        if (role instanceof RestoringRole restoringRole) {
          restoringRole.handleBackupRead(read, step);
        }
      }
    }
  }

  /**
   * Continues erasure and compaction and, on a leader, starts the upload that is due. Call this
   * after every input, because any input may have changed the log or the high watermark.
   */
  void advance(ReplicaRole role, long highWatermark, ReplicaStep step) {
    if (erasure != null) {
      erasure.advance(step);
    }
    if (compactor == null || view == null) {
      return;
    }
    if (uploadsFactory != null) {
      compactor.setUploadLimit(uploadLimit(role, uploadsFactory.intervalMs()));
    }
    compactor.advance(view, highWatermark, compactionLimit, step);
    if (uploadsFactory != null && role instanceof PartitionLeaderRole leaderRole) {
      leaderRole.backups().uploadUpTo(compactor.awaitedUploadOffset(), step);
    }
  }

  // Compaction

  /** Returns whether the replica has its log and its metadata, and has not stopped. */
  boolean mayCompact() {
    return compactor != null && view != null;
  }

  /** Starts an operator's compaction pass. Call this only if {@link #mayCompact} allows it. */
  void handleCompactRequest(long token, ReplicaStep step) {
    compactor().handleCompactRequest(token, step);
  }

  /** Continues a compaction pass after this event has become durable in the log. */
  void handlePersisted(LogEvent event, LogState before, ReplicaStep step) {
    if (erasure != null) {
      erasure.handlePersisted(before);
    }
    compactor().handlePersisted(event, before, step);
  }

  /** Returns when erasure or compaction next needs {@link #advance}, or {@code NEVER}. */
  long nextDeadline() {
    return Math.min(
        erasure == null ? NEVER : erasure.nextDeadline(),
        mayCompact() ? compactor().nextDeadline() : NEVER);
  }

  CompactionStatus compactionStatus() {
    return compactor == null ? CompactionStatus.NONE : compactor.status();
  }

  /** Ends erasure and compaction for good, and fails the requests that are waiting for a pass. */
  void stop(ReplicaStep step) {
    view = null;
    erasure = null;
    if (compactor != null) {
      compactor.dropPass();
      compactor.failRequests(ErrorCode.NOT_LEADER_OR_FOLLOWER, "the replica has stopped", step);
    }
  }

  /** Releases the permit to compact, for which other replicas of the node may be waiting. */
  void close() {
    if (compactor != null) {
      compactor.dropPass();
    }
  }

  private ReplicaCompactor compactor() {
    if (compactor == null) {
      throw new IllegalStateException("a replica does not compact before its log is recovered");
    }
    return compactor;
  }

  // Uploads

  /**
   * Returns how far this replica knows the log to be uploaded, which limits how far it may compact.
   */
  private static UploadCompactionLimit uploadLimit(ReplicaRole role, long uploadIntervalMs) {
    if (role instanceof PartitionLeaderRole leaderRole) {
      Uploads uploads = leaderRole.backups().uploads();
      boolean isUploadingBase = uploads != null && uploads.isUploadingBase();
      return new UploadCompactionLimit(
          leaderRole.leader().archived(), uploadIntervalMs, isUploadingBase);
    }
    Archived archived = Archived.UNKNOWN;
    if (role instanceof PartitionFollowerRole followerRole) {
      archived = followerRole.follower().archived();
    }
    return new UploadCompactionLimit(
        archived, /* uploadIntervalMs= */ 0, /* isUploadingBase= */ false);
  }

  // Stream reads

  /**
   * Starts reading a page of the records of one entity or state machine, provided that this replica
   * knows the requested offset to be committed.
   *
   * @param log null if the log is not recovered yet, or the replica has stopped
   */
  static void handleReadStream(
      long token,
      ReadStreamRequest request,
      @Nullable LogState log,
      long highWatermark,
      ReplicaStep step) {
    long readableEnd = 0;
    // An unfinished copy of a compacted log may lack some of the requested records.
    if (log != null && !log.isPartiallyCopied()) {
      readableEnd = Math.min(highWatermark, log.endOffset());
    }
    if (log == null || request.walk().offset() >= readableEnd) {
      step.respond(token, ReadStreamResponse.failed(ErrorCode.OFFSET_NOT_AVAILABLE));
    } else {
      step.add(
          new ReplicaEffect.ReadStreamAndRespond(token, request.walk(), request.maxWaitMs(), log));
    }
  }
}
