package io.tidemark.internal.backup.archive;

import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.record.encoding.BinarySearch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The objects in the object store that hold a range of a partition's offsets, as selected by {@link
 * ArchiveListing}. Readers use it to find the object for an offset, and the leader to find what it
 * has yet to upload. The objects may overlap, leave gaps, and reach beyond the range.
 *
 * @param startOffset the first offset of the range. It is higher than requested if an unclean
 *     leader election has brought back old records whose objects were already deleted
 * @param endOffset the first offset after the range
 * @param objects the objects, sorted by end offset. If a full copy of the compacted log was
 *     uploaded, its parts come first
 */
public record CoveringObjects(long startOffset, long endOffset, List<ObjectName> objects) {

  /** Returns the first offset, at or after the given one, that is not in any of the objects. */
  public long firstMissingFrom(long offset) {
    long next = offset;
    for (int i = indexOf(offset); i < objects.size() && objects.get(i).firstOffset() <= next; i++) {
      next = objects.get(i).endOffset();
    }
    return next;
  }

  /** Returns whether the objects contain every offset of the range. */
  public boolean isComplete() {
    return firstMissingFrom(startOffset) >= endOffset;
  }

  /** Returns the index of the first object that ends above the offset, or the list's size. */
  public int indexOf(long offset) {
    return BinarySearch.firstIndex(objects, it -> it.endOffset() > offset);
  }

  /** Returns the object that contains the offset, or null if there is none. */
  public @Nullable ObjectName objectAt(long offset) {
    int i = indexOf(offset);
    return i < objects.size() && objects.get(i).firstOffset() <= offset ? objects.get(i) : null;
  }

  /** Returns the compacted copy of the log (base) with which the objects begin, or null. */
  public ObjectName.@Nullable Base base() {
    return objects.isEmpty() ? null : objects.get(0).base();
  }

  /** Returns the end offset of the base, or 0 without one. The records below it are compacted. */
  public long compactedHighWatermark() {
    ObjectName.Base base = base();
    return base == null ? 0 : base.endOffset();
  }

  /**
   * Returns the event that a restore writes to an empty log before it appends these objects'
   * batches. If the objects begin with a compacted copy of the log, this blocks on the store to
   * read that copy's metadata.
   */
  public LogRestarted buildRestartEvent(PartitionFolder folder) {
    if (compactedHighWatermark() == 0) {
      return new LogRestarted(startOffset);
    }
    ArchivedObject firstPart = ArchivedObject.open(folder, objects.get(0));
    return new LogRestarted(
        startOffset, compactedHighWatermark(), firstPart.trailer().tombstonesRemovedBelow());
  }
}
