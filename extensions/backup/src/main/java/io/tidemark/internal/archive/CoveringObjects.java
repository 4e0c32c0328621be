package io.tidemark.internal.archive;

import io.tidemark.internal.archive.format.ArchivedObject;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.record.encoding.BinarySearch;
import java.util.ArrayList;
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

  /**
   * Returns the end of the last gap below the offset, that is, of the last run of offsets that no
   * object contains; 0 if there is no gap.
   */
  public long lastGapEnd(long offset) {
    long next = offset;
    for (ObjectName object = objectAt(next - 1); object != null; object = objectAt(next - 1)) {
      next = object.firstOffset();
    }
    return next > startOffset ? next : 0;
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

  /**
   * Applies retention by size and by age to the objects, and returns the new log start offset,
   * which is the end of the last expired object.
   *
   * @param logStartOffset the current log start offset, which is returned if no object has expired
   * @param limitOffset only the objects that end at or below this offset are considered
   * @param retentionBytes the size of the newest records to keep, or −1 for no size limit
   * @param oldestTimestamp an object expires when all of its records are older than this time, in
   *     ms since the epoch
   */
  public long startAfterRetention(
      long logStartOffset, long limitOffset, long retentionBytes, long oldestTimestamp) {
    int firstIndex = indexOf(logStartOffset);
    int endIndex = indexOf(limitOffset);
    int firstKeptIndex = retentionBytes < 0 ? firstIndex : endIndex;
    for (long bytes = 0; firstKeptIndex > firstIndex && bytes < retentionBytes; ) {
      ObjectName object = objects.get(--firstKeptIndex);
      // Count only the offsets that the previous object lacks, because objects may overlap.
      long distinctOffsets =
          object.endOffset()
              - Math.max(
                  object.firstOffset(),
                  firstKeptIndex == 0 ? 0 : objects.get(firstKeptIndex - 1).endOffset());
      bytes +=
          (long)
              ((double) object.batchBytes()
                  * distinctOffsets
                  / (object.endOffset() - object.firstOffset()));
    }
    while (firstKeptIndex < endIndex
        && objects.get(firstKeptIndex).retentionTimestamp() < oldestTimestamp) {
      firstKeptIndex++;
    }
    return firstKeptIndex > firstIndex
        ? objects.get(firstKeptIndex - 1).endOffset()
        : logStartOffset;
  }

  /**
   * Returns the objects that end at or below the offset. If the offset is within a merged object,
   * the part before it is included, provided that a reader can stop there.
   */
  public List<ObjectName> upTo(long offset) {
    List<ObjectName> below = new ArrayList<>(objects.subList(0, indexOf(offset)));
    ObjectName last = offset > startOffset ? objectAt(offset - 1) : null;
    if (last != null && last.endOffset() > offset && last.canEndAt(offset)) {
      below.add(last.upTo(offset));
    }
    return below;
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
