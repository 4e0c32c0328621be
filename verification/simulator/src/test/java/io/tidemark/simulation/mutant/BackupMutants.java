package io.tidemark.simulation.mutant;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupRequest.DescribeLog;
import io.tidemark.internal.protocol.replica.BackupRequest.DescribeRestore;
import io.tidemark.internal.protocol.replica.BackupRequest.PauseCommits;
import io.tidemark.internal.protocol.replica.BackupRequest.ResumeCommits;
import io.tidemark.internal.protocol.replica.BackupResponse.LogOffsets;
import io.tidemark.internal.protocol.replica.BackupResponse.RestoreProgress;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.simulation.MutationPoints;
import java.util.HashMap;
import java.util.Map;

/**
 * Deliberate bugs in taking, expiring and restoring backups, such as capturing partitions at
 * different instants. Tests enable one {@link Mutant} at a time, to prove that the simulator
 * detects it.
 */
final class BackupMutants {

  private BackupMutants() {}

  /**
   * The controller assumes that no high watermark has moved since it paused commits for a backup.
   */
  static class ExpiredPauseCounts extends MutationPoints {
    private final Map<PartitionId, Long> held = new HashMap<>();

    @Override
    public ReplicaResponse backupAnswer(ReplicaRequest<?> request, ReplicaResponse response) {
      if (!(request instanceof BackupRequest asked && response instanceof LogOffsets it)) {
        return response;
      }
      if (asked instanceof PauseCommits) {
        held.put(asked.partition(), it.highWatermark());
      }
      long end = held.getOrDefault(asked.partition(), 0L);
      return asked instanceof ResumeCommits && it.startOffset() <= end
          ? new LogOffsets(
              it.startOffset(),
              Math.min(end, it.stableOffset()),
              end,
              it.endOffset(),
              it.sealed(),
              it.epochs())
          : it;
    }
  }

  /** The controller collects the high watermarks for a backup without pausing commits. */
  static final class BackupWithoutPause extends ExpiredPauseCounts {
    @Override
    public ReplicaRequest<?> backupRequest(ReplicaRequest<?> request) {
      return request instanceof PauseCommits
          ? new DescribeLog(request.partition(), request.leaderEpoch())
          : request;
    }
  }

  /** A backup is accepted although a partition's leader changed while it was taken. */
  static final class LeaderChangeIgnored extends MutationPoints {
    @Override
    public MetadataDecision backupDecision(MetadataDecision decision) {
      return changes -> {
        ControllerResponse answer = decision.decide(changes);
        return changes.image().backups().restore().running()
            ? answer
            : new ControllerResponse.Done(ErrorCode.NONE);
      };
    }
  }

  /** A replica counts as restored as soon as it answers. */
  static final class OpenedEarly extends MutationPoints {
    @Override
    public ReplicaResponse backupAnswer(ReplicaRequest<?> request, ReplicaResponse response) {
      return request instanceof DescribeRestore ? RestoreProgress.completeAt(0) : response;
    }
  }

  /** Coordinators do not know of the restore, so open transactions go on. */
  static final class OngoingNotAborted extends MutationPoints {
    @Override
    public MetadataImage coordinated(MetadataImage image) {
      RestoreState restore = image.backups().restore();
      return image.apply(
          image.nextOffset(), new MetadataRecord.RestoreChanged(restore.in(restore.phase(), 0)));
    }
  }

  /** Only the wall clock says how old a backup is. */
  static final class AgeByWallClock extends MutationPoints {
    @Override
    public long backupStopwatch(long monotonicMs, long wallClockMs) {
      return wallClockMs;
    }
  }

  /** A new process inherits the right to write from the metadata in its directory. */
  static final class WriterByDirectory extends MutationPoints {
    @Override
    public long storeProcess(long own, StoreOwnership writer) {
      return writer.processes().stream().findFirst().orElse(own);
    }
  }
}
