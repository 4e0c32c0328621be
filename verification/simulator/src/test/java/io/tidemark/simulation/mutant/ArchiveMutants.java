package io.tidemark.simulation.mutant;

import io.tidemark.internal.archive.ArchiveListing;
import io.tidemark.internal.archive.ArchiveProgress;
import io.tidemark.internal.archive.ArchiveTask;
import io.tidemark.internal.archive.CoveringObjects;
import io.tidemark.internal.archive.ObjectMergePass;
import io.tidemark.internal.archive.ObjectMergePolicy;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedReplica;
import java.util.List;

/**
 * Deliberate bugs in uploading logs to the object store and in deleting uploaded data, which would
 * lose tiered records or backups. Tests enable one {@link Mutant} at a time, to prove that the
 * simulator detects it.
 */
final class ArchiveMutants {
  private ArchiveMutants() {}

  /** A new leader continues after the last object, whichever history it is from. */
  static final class EpochIgnored extends MutationPoints {
    @Override
    public ArchiveProgress archive(
        ArchiveTask task, BatchSource source, PartitionFolder folder, long now) {
      ArchiveProgress right = task.run(source, folder, now);
      List<ObjectName> all =
          ArchiveListing.list(folder).names().stream()
              .filter(it -> it.base() == null && !it.isDeletionMark())
              .toList();
      CoveringObjects cover = new CoveringObjects(right.cover().start(), right.cover().end(), all);
      return task instanceof ArchiveTask.Listing && right.cover().cleanedHighWatermark() == 0
          ? new ArchiveProgress(
              cover,
              cover.firstMissingFrom(right.offset()),
              right.producers(),
              right.baseParts(),
              right.baseProducers(),
              right.bytesAfterBase(),
              now)
          : right;
    }
  }

  /** Uploads the records of open transactions. */
  static final class UploadAboveLso extends MutationPoints {
    @Override
    public ArchiveProgress archive(
        ArchiveTask task, BatchSource source, PartitionFolder folder, long now) {
      return task instanceof ArchiveTask.Upload it && it.base() == null
          ? new ArchiveTask.Upload(
                  it.log(),
                  it.before(),
                  Math.max(it.limit(), it.log().highWatermark()),
                  null,
                  it.maxBytes())
              .run(source, folder, now)
          : task.run(source, folder, now);
    }
  }

  /** An upload counts when it is sent, so local records are deleted before the store has them. */
  static final class DeleteBeforeUpload extends MutationPoints {
    @Override
    public long uploadIsAnswered(long afterNanos) {
      return 1;
    }
  }

  /** Deletes the objects below the local start, not those below the start. */
  static final class ObjectDeletedBeforeStart extends MutationPoints {
    @Override
    public void deleteUnneeded(
        ArchiveListing listing,
        PartitionFolder folder,
        LogRange oldest,
        LogRange newest,
        LogState now) {
      LogRange local = new LogRange(now.localStartOffset(), now.endOffset(), now.epochs());
      listing.deleteUnneeded(
          folder, now.hasRemotePart() ? local : oldest, now.hasRemotePart() ? local : newest);
    }
  }

  /** Deletes all objects that the newest backup does not need. */
  static final class OldBackupsIgnored extends MutationPoints {
    @Override
    public void deleteUnneeded(
        ArchiveListing listing,
        PartitionFolder folder,
        LogRange oldest,
        LogRange newest,
        LogState now) {
      listing.deleteUnneeded(folder, newest, newest);
    }
  }

  /** Trims all records that the newest backup does not need. */
  static final class TrimIgnoresOldBackups extends MutationPoints {
    @Override
    public void merge(
        ObjectMergePass pass, LogRange oldest, LogRange newest, ObjectMergePolicy policy) {
      pass.run(oldest == null ? null : newest, newest, policy);
    }
  }

  /** Followers clean records that their leader has not uploaded. */
  static final class FollowerCleansAhead extends MutationPoints {
    @Override
    public void input(SimulatedReplica replica, ReplicaInput input) {
      if (input instanceof ReplicaInput.Answered it
          && it.response() instanceof FetchResponse fetched
          && fetched.archived().localStartOffset() == 0) {
        replica.step(
            new ReplicaInput.Answered(it.requestId(), fetched.with(FetchResponse.Archived.NONE)));
      } else {
        replica.step(input);
      }
    }
  }
}
