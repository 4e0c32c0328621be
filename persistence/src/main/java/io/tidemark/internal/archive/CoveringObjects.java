package io.tidemark.internal.archive;

import io.tidemark.internal.archive.format.ArchivedObject;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.index.BinarySearch;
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

  /** The first offset from this one on that no object has. */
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

  /** The first object that ends above the offset; the number of objects if there is none. */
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
   * The objects that end at or below an offset, and the part of a merged one that can end there.
   */
  public List<ObjectName> upTo(long offset) {
    List<ObjectName> below = new ArrayList<>(objects.subList(0, indexOf(offset)));
    ObjectName last = offset > start ? objectAt(offset - 1) : null;
    if (last != null && last.end() > offset && last.canEndAt(offset)) {
      below.add(last.upTo(offset));
    }
    return below;
  }

  /** The base with which the objects begin; null if there is none. */
  public ObjectName.Base base() {
    return objects.isEmpty() ? null : objects.get(0).base();
  }

  /** The end of the base; 0 without one. Batches below it may have gaps. */
  public long cleanedHighWatermark() {
    return base() == null ? 0 : base().end();
  }

  /** The event after which an empty log accepts the batches of these objects. May block. */
  public LogRestarted firstEvent(PartitionFolder folder) {
    return cleanedHighWatermark() == 0
        ? new LogRestarted(start)
        : new LogRestarted(
            start,
            cleanedHighWatermark(),
            ArchivedObject.open(folder, objects.get(0)).trailer().tombstonesRemovedBelow());
  }
}
