package io.tidemark.internal.backup.continuous;

import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.CoveringObjects;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.protocol.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides from one listing of a partition's folder whether the store has the partition's records
 * for each of several manifests. An upload usually completes the partition for several pending
 * manifests at once, so this costs one request for each upload instead of one for each backup.
 *
 * @param stored the partition's range in the last backup, or null if that backup lacks it
 * @param isTrusted whether the last backup's objects may be assumed to exist still
 * @param damaged the full names of the objects that are known to be corrupt
 */
record PartitionListing(
    PartitionId id,
    PartitionFolder folder,
    @Nullable LogRange stored,
    boolean isTrusted,
    Set<String> damaged) {

  /** What the store has of a range of offsets. */
  sealed interface Finding {
    /** All records are in objects that are not known to be corrupt. */
    record Stored() implements Finding {}

    /** The leader has yet to upload records. */
    record Waiting() implements Finding {}

    /** Objects are missing or corrupt. */
    record Lost(List<LostRecords> losses) implements Finding {}

    /** The newest uploads do not complete the range, and older objects were not listed. */
    record Unknown() implements Finding {}
  }

  /**
   * Records that were uploaded earlier, but whose object is now missing or corrupt.
   *
   * @param damagedObject the full name of their object; null if it is missing
   */
  record LostRecords(
      PartitionId partition, long offset, @Nullable String damagedObject, String description) {}

  /** Returns whether the range has no records beyond the stored ones, as for an idle partition. */
  static boolean addsNothing(@Nullable LogRange stored, LogRange range) {
    LogRange added = addedTo(stored, range);
    return range.startOffset() == range.endOffset()
        || (added != null && added.startOffset() == added.endOffset());
  }

  /** Returns the part of the range after the stored range, or null if it does not continue that. */
  private static @Nullable LogRange addedTo(@Nullable LogRange stored, LogRange range) {
    if (stored == null) {
      return null;
    }
    long from = Math.max(stored.endOffset(), range.startOffset());
    if (range.startOffset() < stored.startOffset() || range.endOffset() < from) {
      return null;
    }
    if (from > range.startOffset()
        && range.epochs().epochAt(from - 1) != stored.epochs().epochAt(from - 1)) {
      // The log has diverged from the stored range, for example in an unclean election.
      return null;
    }
    return new LogRange(from, range.endOffset(), range.epochs());
  }

  /**
   * Lists the folder, and returns a finding for each range. The first is never {@link
   * Finding.Unknown}. This method blocks.
   */
  List<Finding> check(List<LogRange> ranges) {
    if (isTrusted && stored != null && addedTo(stored, ranges.getFirst()) != null) {
      var recent = new ArchiveListing(folder.list(stored.endOffset() + 1, Integer.MAX_VALUE));
      if (isContinuationStored(ranges.getFirst(), recent)) {
        return ranges.stream()
            .<Finding>map(
                it ->
                    isContinuationStored(it, recent) ? new Finding.Stored() : new Finding.Unknown())
            .toList();
      }
    }
    ArchiveListing all = ArchiveListing.list(folder);
    return ranges.stream().map(it -> judge(it, all)).toList();
  }

  /** Judges a range by a listing of the whole folder. */
  private Finding judge(LogRange range, ArchiveListing all) {
    boolean wasStored = isContinuationStored(range, all);
    if (wasStored && isTrusted) {
      return new Finding.Stored();
    }
    CoveringObjects cover = all.selectCovering(range);
    List<LostRecords> losses = new ArrayList<>();
    for (ObjectName name : cover.objects()) {
      if (!damaged.isEmpty() && damaged.contains(folder.path() + name)) {
        long offset = Math.max(name.firstOffset(), cover.startOffset());
        losses.add(new LostRecords(id, offset, folder.path() + name, describeDamage(folder, name)));
      }
    }
    if (wasStored && !cover.isComplete()) {
      long offset = cover.firstMissingFrom(cover.startOffset());
      losses.add(
          new LostRecords(
              id,
              offset,
              null,
              String.valueOf(folder.missingOffsetException(offset).getMessage())));
    }
    if (!losses.isEmpty()) {
      return new Finding.Lost(losses);
    }
    return cover.isComplete() ? new Finding.Stored() : new Finding.Waiting();
  }

  /** Returns whether the range continues the stored range, and the added records are listed. */
  private boolean isContinuationStored(LogRange range, ArchiveListing listing) {
    LogRange added = addedTo(stored, range);
    return added != null && listing.selectOriginalUploads(added).isComplete();
  }

  static String describeDamage(PartitionFolder folder, ObjectName name) {
    return "the object %s is damaged".formatted(folder.store().urlOf(folder.path() + name));
  }
}
