package io.tidemark.internal.archive;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.ObjectName.Base;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.record.encoding.BinarySearch;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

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
  public static CoveringObjects uploadsOf(LogRange range, PartitionFolder folder) {
    List<ObjectName> names =
        range.start() == range.end()
            ? List.of()
            : folder.list(range.start() + 1, Integer.MAX_VALUE);
    return new ArchiveListing(
            names.stream().filter(it -> it.base() == null && !it.isDeletionMark()).toList())
        .cover(range);
  }

  /** Selects the objects that hold the range's records: the newest complete base, if there is one, and the uploads that follow it. If the range's oldest objects were deleted on purpose, the result starts after them. */
  public CoveringObjects cover(LogRange range) {
    CoveringObjects found = coverAll(range);
    long start = deletedBelow(range);
    return found.firstMissingFrom(range.start()) >= start
        ? found
        : coverAll(new LogRange(start, range.end(), range.epochs()));
  }

  /** Selects the newest complete base and the uploads after it, without regard to deletion markers. */
  private CoveringObjects coverAll(LogRange range) {
    List<ObjectName> objects = new ArrayList<>(newestBase(range));
    Base base = baseOf(objects);
objects.addAll(chain(range, null, base == null ? 0 : base.end()));
    return new CoveringObjects(range.start(), range.end(), List.copyOf(objects));
  }

  /**
   * Returns the parts of the newest complete base that ends within the range, or an empty list. A
   * base that ends later is unusable, because it may have dropped records in favour of records
   * beyond the range.
   */
  private List<ObjectName> newestBase(LogRange range) {
    return names.stream()
        .map(ObjectName::base)
        .filter(Objects::nonNull)
        .distinct()
        .filter(base -> range.start() < base.end() && base.end() <= range.end())
        .sorted(Base.ORDER.reversed())
        .map(base -> new CoveringObjects(range.start(), base.end(), chain(range, base, 0)))
        .filter(CoveringObjects::isComplete)
        .map(CoveringObjects::objects)
        .findFirst()
        .orElse(List.of());
  }

  /**
   * Returns the range's objects that end above {@code from} and belong to the base (null for the
   * original uploads). An object is left out if another object contains all of its offsets.
   */
  private List<ObjectName> chain(LogRange range, @Nullable Base base, long from) {
    List<ObjectName> chain = new ArrayList<>();
    List<ObjectName> parts =
        names.stream()
            .filter(name -> Objects.equals(name.base(), base))
            .map(range::partOf)
            .filter(part -> part != null && part.end() > from)
            .sorted(Comparator.comparingLong(ObjectName::end))
            .toList();
    for (ObjectName name : parts) {
      while (!chain.isEmpty() && chain.get(chain.size() - 1).first() >= name.first()) {
        chain.remove(chain.size() - 1);
      }
      if (chain.isEmpty() || chain.get(chain.size() - 1).end() < name.end()) {
        chain.add(name);
      }
    }
    return chain;
  }

  /** Returns the offset below which the range's objects may have been deleted on purpose, according to the deletion markers that {@link #deleteUnneeded} has left. */
  private long deletedBelow(LogRange range) {
    long below = range.start();
    for (ObjectName mark : names) {
      if (mark.isDeletionMark()) {
        int epoch = Math.min(mark.epoch(), range.epochs().latest());
        long epochEnd = range.epochs().endOffsetFor(epoch, range.end()).endOffset();
        below = Math.max(below, Math.min(mark.end(), Math.min(epochEnd, range.end())));
      }
    }
    return below;
  }

  /**
   * Deletes the objects that no backup needs: those below the log's start, and those that a base
   * replaces. The live log needs no older objects than its newest backup does.
   *
   * <p>After an unclean election, the log may have a lower start offset, or different records below
   * the old start. Objects of later epochs are therefore kept, and an empty marker object tells the
   * new leader why older objects are missing.
   *
   * @param oldest the partition's offsets and epochs in the oldest retained backup
   * @param newest the partition's offsets and epochs in the newest backup
   */
  public void deleteUnneeded(PartitionFolder folder, LogRange oldest, LogRange newest) {
    long start = Math.min(oldest.start(), newest.start());
    int epoch = oldest.epochs().latest();
    Base kept = keptBase(oldest, newest);
    ObjectName mark = ObjectName.deletedBelow(start, epoch);
    List<ObjectName> unneeded =
        names.stream()
            .filter(name -> name.epoch() <= epoch)
            .filter(
                name ->
                    name.isDeletionMark()
                        ? name.end() < start
                        : name.end() <= start || replaces(kept, name))
            .toList();
    if (unneeded.stream().anyMatch(name -> name.end() <= start || name.first() < start)) {
      folder.put(mark, List.of());
    }
    unneeded.forEach(folder::delete);
  }

  /** Returns the base from which all retained backups, from the oldest to the newest, can be restored, or null if there is none. */
  private @Nullable Base keptBase(LogRange oldest, LogRange newest) {
List<ObjectName> parts = newestBase(oldest);
Base base = baseOf(parts);
if (base == null) {
return null;
}
// A later leader may have a lower log start than the leader that uploaded the base. The base
// then lacks records that the original uploads must still provide.
if (Math.min(oldest.start(), newest.start()) < parts.get(0).first()) {
return null;
}
boolean fitsNewestBackup = newest.includes(parts.get(parts.size() - 1)) && base.end() <= newest.end();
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
  ErasableRecords erased(LogRange oldest, LogRange newest) {
    Base kept = keptBase(oldest, newest);
    return new ErasableRecords(
        Math.min(oldest.start(), newest.start()),
        kept == null ? 0 : kept.end(),
        oldest.epochs().latest());
  }

  /** Returns a listed object, such as the result of a merge, that can be read in place of the named object from the given offset on (see {@link ObjectName#replaces}), or null if there is none. */
  public @Nullable ObjectName replacementOf(ObjectName name, long from) {
    int first = BinarySearch.first(names, it -> it.end() >= name.end());
    return names
        .subList(first, Math.min(names.size(), first + PartitionFolder.NAMES_AT_OFFSET))
        .stream()
        .filter(candidate -> candidate.replaces(name, from))
        .reduce((smaller, larger) -> larger)
        .orElse(null);
  }

  /** Returns whether the base makes the object unnecessary, because the object is an upload that ends within the base or is a part of an older base. */
  private static boolean replaces(@Nullable Base base, ObjectName name) {
    return base != null
        && (name.base() == null
            ? name.end() <= base.end()
            : Base.ORDER.compare(name.base(), base) < 0);
  }
}
