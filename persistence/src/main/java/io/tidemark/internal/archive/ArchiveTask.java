package io.tidemark.internal.archive;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.archive.format.ArchivedObject;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.log.producer.ProducerStates;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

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
   * @param before the earlier progress, from which a partly uploaded base is carried over; null for
   *     the first listing
   */
  record Listing(LogState log, @Nullable ArchiveProgress before) implements ArchiveTask {
    @Override
    public ArchiveProgress run(BatchSource source, PartitionFolder folder, long wallClockMs) {
      ArchiveListing listed = ArchiveListing.list(folder);
      CoveringObjects cover = listed.cover(LogRange.ledAs(log));
      if (cover.start() > log.localStartOffset()) {
        // Ignore deletion markers for records that are still on disk, and upload them again.
        cover =
            new ArchiveListing(listed.names().stream().filter(it -> !it.isDeletionMark()).toList())
                .cover(new LogRange(log.localStartOffset(), Long.MAX_VALUE, log.epochs()));
      }
      ArchiveProgress found = ArchiveProgress.of(folder, log, cover, null, wallClockMs);
      return before == null ? found : found.withBase(before.baseParts(), before.baseProducers());
    }
  }

  /**
   * Uploads the next object.
   *
   * @param before the result of the previous task
   * @param limit the offset at which the object must end at the latest
   * @param base the full copy of the compacted log whose next part is to be uploaded, or null to
   *     upload the next new records
   */
  record Upload(
      LogState log, ArchiveProgress before, long limit, ObjectName.@Nullable Base base, int maxBytes)
      implements ArchiveTask {
    @Override
    public ArchiveProgress run(BatchSource source, PartitionFolder folder, long wallClockMs) {
      List<ObjectName> parts = new ArrayList<>(before.baseParts());
      parts.removeIf(it -> base != null && !base.equals(it.base()));
      long reached;
ProducerStates producers;
if (base == null) {
reached = before.offset();
producers = before.producers();
} else {
reached = parts.isEmpty() ? -1 : parts.get(parts.size() - 1).end();
producers = before.baseProducers();
}
      ArchivedObject uploaded =
          new ObjectUpload(
                  log,
                  Math.max(reached, log.startOffset()),
                  limit,
                  reached < log.startOffset() ? ProducerStates.EMPTY : producers,
                  base,
                  maxBytes)
              .run(source, folder, wallClockMs);
      if (base == null) {
        return with(List.of(uploaded.name()), uploaded, folder, wallClockMs)
            .withBase(parts, before.baseProducers());
      }
      parts.add(uploaded.name());
      if (uploaded.name().end() < base.end()) {
// Readers cannot use a base until its last part has been uploaded.
return before.withBase(parts, uploaded.trailer().state().producers());
}
return with(parts, uploaded, folder, wallClockMs);
    }

    /** Returns the progress that results from adding the newly uploaded objects to the known ones. */
    private ArchiveProgress with(
        List<ObjectName> added, ArchivedObject last, PartitionFolder folder, long wallClockMs) {
      List<ObjectName> names = new ArrayList<>(before.cover().objects());
      names.addAll(added);
      names.sort(Comparator.comparingLong(ObjectName::end));
      long start = Math.max(log.startOffset(), before.cover().start());
      CoveringObjects cover =
          new ArchiveListing(names).cover(new LogRange(start, Long.MAX_VALUE, log.epochs()));
      return ArchiveProgress.of(folder, log, cover, last, wallClockMs);
    }
  }
}
