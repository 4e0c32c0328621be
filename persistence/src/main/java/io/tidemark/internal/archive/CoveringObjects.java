package io.tidemark.internal.archive;

import io.tidemark.internal.archive.format.ArchivedObject;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.record.encoding.BinarySearch;
import java.util.ArrayList;
import java.util.List;

/**
 * The objects in the object store that hold a range of a partition's offsets, as selected by {@link
 * ArchiveListing}. Readers use it to find the object for an offset, and the leader to find what it
 * has yet to upload. The objects may overlap, leave gaps, and reach beyond the range.
 *
 * @param start the first offset of the range. It is higher than requested if an unclean leader
 *     election has brought back old records whose objects were already deleted
 * @param end the first offset after the range
 * @param objects the objects, sorted by end offset. If a full copy of the compacted log was
 *     uploaded, its parts come first
 */
public record CoveringObjects(long start, long end, List<ObjectName> objects) {

  /** Returns the first offset, at or after the given one, that is not in any of the objects. */
  public long firstMissingFrom(long offset) {
    long next = offset;
    for (int i = indexOf(offset); i < objects.size() && objects.get(i).first() <= next; i++) {
      next = objects.get(i).end();
    }
    return next;
  }

  /**
   * Returns the end of the last gap below the offset, that is, of the last run of offsets that no
   * object contains; 0 if there is no gap.
   */
  public long lastGapEnd(long offset) {
    long next = offset;
    for (ObjectName object = objectAt(next - 1); object != null; object = objectAt(next - 1)) {
      next = object.first();
    }
    return next > start ? next : 0;
  }

  public boolean isComplete() {
    return firstMissingFrom(start) >= end;
  }

  /** Returns the index of the first object that ends above the offset, or the list's size. */
  public int indexOf(long offset) {
    return BinarySearch.first(objects, it -> it.end() > offset);
  }

  /** Returns null if no object has the offset. */
  public ObjectName objectAt(long offset) {
    int i = indexOf(offset);
    return i < objects.size() && objects.get(i).first() <= offset ? objects.get(i) : null;
  }

  /**
   * The end of the last object that retention deletes; {@code from} if there is none.
   *
   * @param limit only the objects up to this offset count
   * @param retentionBytes size of the records to keep; −1 keeps all
   * @param oldestTimestamp records with this timestamp or a later one are kept, in ms since the
   *     epoch
   */
  public long expiredTo(long from, long limit, long retentionBytes, long oldestTimestamp) {
    int first = indexOf(from);
    int until = indexOf(limit);
    int kept = retentionBytes < 0 ? first : until;
    for (long bytes = 0; kept > first && bytes < retentionBytes; ) {
      ObjectName object = objects.get(--kept);
      long own =
          object.end() - Math.max(object.first(), kept == 0 ? 0 : objects.get(kept - 1).end());
      bytes += (long) ((double) object.bytes() * own / (object.end() - object.first()));
    }
    while (kept < until && objects.get(kept).agesFrom() < oldestTimestamp) {
      kept++;
    }
    return kept > first ? objects.get(kept - 1).end() : from;
  }

  /**
   * Returns the objects that end at or below the offset. If the offset is within a merged object,
   * the part before it is included, provided that a reader can stop there.
   */
  public List<ObjectName> upTo(long offset) {
    List<ObjectName> below = new ArrayList<>(objects.subList(0, indexOf(offset)));
    ObjectName last = offset > start ? objectAt(offset - 1) : null;
    if (last != null && last.end() > offset && last.canEndAt(offset)) {
      below.add(last.upTo(offset));
    }
    return below;
  }

  /** Returns the compacted copy of the log (base) with which the objects begin, or null. */
  public ObjectName.Base base() {
    return objects.isEmpty() ? null : objects.get(0).base();
  }

  /** Returns the end offset of the base, or 0 without one. The records below it are compacted. */
  public long cleanedHighWatermark() {
    return base() == null ? 0 : base().end();
  }

  /** Returns the event that prepares an empty log for these objects' batches. May block. */
  public LogRestarted firstEvent(PartitionFolder folder) {
    return cleanedHighWatermark() == 0
        ? new LogRestarted(start)
        : new LogRestarted(
            start,
            cleanedHighWatermark(),
            ArchivedObject.open(folder, objects.get(0)).trailer().tombstonesRemovedBelow());
  }
}
