package io.tidemark.archive;

import io.tidemark.log.BinarySearch;
import io.tidemark.log.LogEvent.LogRestarted;
import java.util.List;

/**
 * The objects that hold a range of a log. They may overlap, leave gaps, and reach beyond the range.
 *
 * @param start the range's start; higher if an unclean election has brought back offsets whose
 *     objects were deleted
 * @param end the range's end
 * @param objects with increasing end offsets; the parts of a base come first
 */
public record Cover(long start, long end, List<ObjectName> objects) {

  /** The first offset from this one on that no object has. */
  public long firstMissingFrom(long offset) {
    long next = offset;
    for (int i = indexOf(offset); i < objects.size() && objects.get(i).first() <= next; i++) {
      next = objects.get(i).end();
    }
    return next;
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

  /** The end of the base; 0 without one. Batches below it may have gaps. */
  public long cleanedHighWatermark() {
    return objects.isEmpty() || objects.get(0).base() == null ? 0 : objects.get(0).base().end();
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
