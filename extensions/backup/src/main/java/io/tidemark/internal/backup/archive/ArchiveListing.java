package io.tidemark.internal.backup.archive;

import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.ObjectName.Base;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.record.encoding.BinarySearch;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Selects, from a listing of a partition's folder in the object store, the objects that make up a
 * given log, and deletes the objects that no backup needs.
 *
 * <p>The listing cannot be used as it is. It may contain the same records twice, records that an
 * unclean leader election has discarded, and incomplete bases (a base is a full copy of a compacted
 * log, uploaded in several parts). This class tells them apart by the offsets and leader epochs in
 * their names, without reading any object.
 *
 * @param names the names of the objects, sorted by end offset
 */
public record ArchiveListing(List<ObjectName> names) {

  public static ArchiveListing list(PartitionFolder folder) {
    return new ArchiveListing(folder.list(0, Integer.MAX_VALUE));
  }

  /**
   * Lists the folder from the range's start on, and returns the objects that hold the range's
   * records as they were originally uploaded. Compacted copies (bases) are left out.
   */
  public static CoveringObjects listOriginalUploads(LogRange range, PartitionFolder folder) {
    List<ObjectName> names =
        range.startOffset() == range.endOffset()
            ? List.of()
            : folder.list(range.startOffset() + 1, Integer.MAX_VALUE);
    return new ArchiveListing(names).selectOriginalUploads(range);
  }

  /** Selects the objects that hold the range's records as they were uploaded, without bases. */
  public CoveringObjects selectOriginalUploads(LogRange range) {
    return new ArchiveListing(
            names.stream().filter(it -> it.base() == null && !it.isDeletionMarker()).toList())
        .selectCovering(range);
  }

  /**
   * Selects the objects that hold the range's records: the newest complete base, if there is one,
   * and the uploads that follow it. If the range's oldest objects were deleted on purpose, the
   * result starts after them.
   */
  public CoveringObjects selectCovering(LogRange range) {
    CoveringObjects covering = selectBaseAndUploads(range);
    long start = deletedBelowOffset(range);
    return covering.firstMissingFrom(range.startOffset()) >= start
        ? covering
        : selectBaseAndUploads(new LogRange(start, range.endOffset(), range.epochs()));
  }

  /**
   * Selects the newest complete base and the uploads after it, without regard to deletion markers.
   */
  private CoveringObjects selectBaseAndUploads(LogRange range) {
    List<ObjectName> objects = new ArrayList<>(newestBaseParts(range));
    Base base = baseOf(objects);
    objects.addAll(selectWithoutDuplicates(range, null, base == null ? 0 : base.endOffset()));
    return new CoveringObjects(range.startOffset(), range.endOffset(), List.copyOf(objects));
  }

  /**
   * Returns the parts of the newest complete base that ends within the range, or an empty list. A
   * base that ends later is unusable, because it may have dropped records in favour of records
   * beyond the range.
   */
  private List<ObjectName> newestBaseParts(LogRange range) {
    return names.stream()
        .map(ObjectName::base)
        .filter(Objects::nonNull)
        .distinct()
        .filter(
            base -> range.startOffset() < base.endOffset() && base.endOffset() <= range.endOffset())
        .sorted(Base.ORDER.reversed())
        .map(
            base ->
                new CoveringObjects(
                    range.startOffset(), base.endOffset(), selectWithoutDuplicates(range, base, 0)))
        .filter(CoveringObjects::isComplete)
        .map(CoveringObjects::objects)
        .findFirst()
        .orElse(List.of());
  }

  /**
   * Returns the range's objects that end above {@code fromOffset} and belong to the base (null for
   * the original uploads). An object is left out if another object contains all of its offsets.
   */
  private List<ObjectName> selectWithoutDuplicates(
      LogRange range, @Nullable Base base, long fromOffset) {
    List<ObjectName> selected = new ArrayList<>();
    List<ObjectName> parts =
        names.stream()
            .filter(name -> Objects.equals(name.base(), base))
            .map(range::partOf)
            .filter(part -> part != null && part.endOffset() > fromOffset)
            .sorted(Comparator.comparingLong(ObjectName::endOffset))
            .toList();
    for (ObjectName name : parts) {
      while (!selected.isEmpty()
          && selected.get(selected.size() - 1).firstOffset() >= name.firstOffset()) {
        selected.remove(selected.size() - 1);
      }
      if (selected.isEmpty() || selected.get(selected.size() - 1).endOffset() < name.endOffset()) {
        selected.add(name);
      }
    }
    return selected;
  }

  /**
   * Returns the offset below which the range's objects may have been deleted on purpose, according
   * to the deletion markers that {@link #deleteUnneeded} has left.
   */
  private long deletedBelowOffset(LogRange range) {
    long deletedBelow = range.startOffset();
    for (ObjectName marker : names) {
      if (marker.isDeletionMarker()) {
        int epoch = Math.min(marker.epoch(), range.epochs().latest());
        long epochEnd = range.epochs().endOffsetFor(epoch, range.endOffset()).endOffset();
        deletedBelow =
            Math.max(
                deletedBelow, Math.min(marker.endOffset(), Math.min(epochEnd, range.endOffset())));
      }
    }
    return deletedBelow;
  }

  /**
   * Deletes the objects that no backup needs: those below the log's start, and those that a base
   * replaces. The live log needs no older objects than its newest backup does.
   *
   * <p>After an unclean election, the log may have a lower start offset, or different records below
   * the old start. Objects of later epochs are therefore kept, and an empty marker object tells the
   * new leader why older objects are missing.
   *
   * @param oldestBackup the partition's offsets and epochs in the oldest retained backup
   * @param newestBackup the partition's offsets and epochs in the newest backup
   */
  public void deleteUnneeded(PartitionFolder folder, LogRange oldestBackup, LogRange newestBackup) {
    markUnneeded(folder, oldestBackup, newestBackup).forEach(folder::delete);
  }

  /**
   * Writes the marker for {@link #deleteUnneeded}, and returns the objects for the caller to
   * delete.
   */
  public List<ObjectName> markUnneeded(
      PartitionFolder folder, LogRange oldestBackup, LogRange newestBackup) {
    long start = Math.min(oldestBackup.startOffset(), newestBackup.startOffset());
    int epoch = oldestBackup.epochs().latest();
    Base sharedBase = findSharedBase(oldestBackup, newestBackup);
    ObjectName marker = ObjectName.deletionMarker(start, epoch);
    List<ObjectName> unneeded =
        names.stream()
            .filter(name -> name.epoch() <= epoch)
            .filter(
                name ->
                    name.isDeletionMarker()
                        ? name.endOffset() < start
                        : name.endOffset() <= start || supersedes(sharedBase, name))
            .toList();
    if (unneeded.stream()
        .anyMatch(name -> name.endOffset() <= start || name.firstOffset() < start)) {
      folder.put(marker, List.of());
    }
    return unneeded;
  }

  /**
   * Returns the base from which all retained backups, from the oldest to the newest, can be
   * restored, or null if there is none.
   */
  private @Nullable Base findSharedBase(LogRange oldestBackup, LogRange newestBackup) {
    List<ObjectName> parts = newestBaseParts(oldestBackup);
    Base base = baseOf(parts);
    if (base == null) {
      return null;
    }
    // A later leader may have a lower log start than the leader that uploaded the base. The base
    // then lacks records that the original uploads must still provide.
    if (Math.min(oldestBackup.startOffset(), newestBackup.startOffset())
        < parts.get(0).firstOffset()) {
      return null;
    }
    boolean fitsNewestBackup =
        newestBackup.includes(parts.get(parts.size() - 1))
            && base.endOffset() <= newestBackup.endOffset();
    return fitsNewestBackup ? base : null;
  }

  /** Returns the base to which the parts belong, or null if the list is empty. */
  private static @Nullable Base baseOf(List<ObjectName> parts) {
    return parts.isEmpty() ? null : parts.get(0).base();
  }

  /**
   * Returns which records no backup needs, by the same rule as {@link #deleteUnneeded}. This is for
   * objects that cannot be deleted, because they also contain needed records.
   */
  ErasableRecords erasableRecords(LogRange oldestBackup, LogRange newestBackup) {
    Base sharedBase = findSharedBase(oldestBackup, newestBackup);
    return new ErasableRecords(
        Math.min(oldestBackup.startOffset(), newestBackup.startOffset()),
        sharedBase == null ? 0 : sharedBase.endOffset(),
        oldestBackup.epochs().latest());
  }

  /**
   * Returns a listed object, such as the result of a merge, that can be read in place of the named
   * object from the given offset on (see {@link ObjectName#replaces}), or null if there is none.
   */
  public @Nullable ObjectName findReplacement(ObjectName name, long fromOffset) {
    int firstIndex = BinarySearch.firstIndex(names, it -> it.endOffset() >= name.endOffset());
    return names
        .subList(firstIndex, Math.min(names.size(), firstIndex + PartitionFolder.NAMES_AT_OFFSET))
        .stream()
        .filter(candidate -> candidate.replaces(name, fromOffset))
        .reduce((smaller, larger) -> larger)
        .orElse(null);
  }

  /**
   * Returns whether the base makes the object unnecessary, because the object is an upload that
   * ends within the base or is a part of an older base.
   */
  private static boolean supersedes(@Nullable Base base, ObjectName name) {
    return base != null
        && (name.base() == null
            ? name.endOffset() <= base.endOffset()
            : Base.ORDER.compare(name.base(), base) < 0);
  }
}
