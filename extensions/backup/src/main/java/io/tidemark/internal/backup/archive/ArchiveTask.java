package io.tidemark.internal.backup.archive;

import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.log.producer.ProducerStates;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A unit of blocking work with which a partition's leader copies its log to the object store:
 * either finding out what has been uploaded, or uploading the next object.
 *
 * <p>The replica must not wait for the store, so it describes the work as a task that another
 * thread runs. A task works on an immutable view of the log, changes nothing but the store, and
 * returns the new {@link ArchiveProgress}.
 */
public sealed interface ArchiveTask {

  /** Returns the state of the leader's log, whose latest leader epoch is that of this leader. */
  LogState log();

  /**
   * Runs the task, blocking on the disk and on the object store.
   *
   * @param source reads the record batches of {@link #log}
   * @param wallClockMs the current time, in ms since the epoch
   */
  ArchiveProgress run(BatchSource source, PartitionFolder folder, long wallClockMs);

  /**
   * Lists the partition's folder to find out how much of the log has been uploaded.
   *
   * @param previous the earlier progress, from which a partly uploaded base is carried over; null
   *     for the first listing
   */
  record Listing(LogState log, @Nullable ArchiveProgress previous) implements ArchiveTask {
    @Override
    public ArchiveProgress run(BatchSource source, PartitionFolder folder, long wallClockMs) {
      ArchiveListing listed = ArchiveListing.list(folder);
      CoveringObjects covering = listed.selectCovering(LogRange.unbounded(log));
      if (covering.startOffset() > log.startOffset()) {
        // Ignore deletion markers for records that are still on disk, and upload them again.
        covering =
            new ArchiveListing(
                    listed.names().stream().filter(it -> !it.isDeletionMarker()).toList())
                .selectCovering(new LogRange(log.startOffset(), Long.MAX_VALUE, log.epochs()));
      }
      ArchiveProgress progress =
          ArchiveProgress.determine(folder, log, covering, null, wallClockMs);
      return previous == null
          ? progress
          : progress.withPendingBase(previous.baseParts(), previous.baseProducers());
    }
  }

  /**
   * Uploads the next object.
   *
   * @param previous the result of the previous task
   * @param limitOffset the offset at which the object must end at the latest
   * @param base the full copy of the compacted log whose next part is to be uploaded, or null to
   *     upload the next new records
   */
  record Upload(
      LogState log,
      ArchiveProgress previous,
      long limitOffset,
      ObjectName.@Nullable Base base,
      int maxBytes)
      implements ArchiveTask {
    @Override
    public ArchiveProgress run(BatchSource source, PartitionFolder folder, long wallClockMs) {
      List<ObjectName> parts = new ArrayList<>(previous.baseParts());
      parts.removeIf(it -> base != null && !base.equals(it.base()));
      long uploadedEndOffset;
      ProducerStates producers;
      if (base == null) {
        uploadedEndOffset = previous.uploadedEndOffset();
        producers = previous.producers();
      } else {
        uploadedEndOffset = parts.isEmpty() ? -1 : parts.get(parts.size() - 1).endOffset();
        producers = previous.baseProducers();
      }
      ArchivedObject uploaded =
          new ObjectUpload(
                  log,
                  Math.max(uploadedEndOffset, log.startOffset()),
                  limitOffset,
                  uploadedEndOffset < log.startOffset() ? ProducerStates.EMPTY : producers,
                  base,
                  maxBytes)
              .run(source, folder, wallClockMs);
      if (base == null) {
        return progressAfterUpload(List.of(uploaded.name()), uploaded, folder, wallClockMs)
            .withPendingBase(parts, previous.baseProducers());
      }
      parts.add(uploaded.name());
      if (uploaded.name().endOffset() < base.endOffset()) {
        // Readers cannot use a base until its last part has been uploaded.
        return previous.withPendingBase(parts, uploaded.trailer().state().producers());
      }
      return progressAfterUpload(parts, uploaded, folder, wallClockMs);
    }

    /**
     * Returns the progress that results from adding the newly uploaded objects to the known ones.
     */
    private ArchiveProgress progressAfterUpload(
        List<ObjectName> added,
        ArchivedObject lastUploaded,
        PartitionFolder folder,
        long wallClockMs) {
      List<ObjectName> names = new ArrayList<>(previous.covering().objects());
      names.addAll(added);
      names.sort(Comparator.comparingLong(ObjectName::endOffset));
      long start = Math.max(log.startOffset(), previous.covering().startOffset());
      CoveringObjects covering =
          new ArchiveListing(names)
              .selectCovering(new LogRange(start, Long.MAX_VALUE, log.epochs()));
      return ArchiveProgress.determine(folder, log, covering, lastUploaded, wallClockMs);
    }
  }
}
