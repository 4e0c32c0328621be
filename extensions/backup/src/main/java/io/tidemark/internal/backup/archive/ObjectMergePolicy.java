package io.tidemark.internal.backup.archive;

import static java.util.concurrent.TimeUnit.DAYS;

import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.ObjectName;
import java.util.ArrayList;
import java.util.List;

/**
 * Chooses which small, adjacent objects of a partition {@link ObjectMergePass} merges in the object
 * store. The policy waits for several objects of similar size, so that a large object is not
 * rewritten whenever a small one follows it.
 *
 * <p>Invariant: a merged object has at least {@code minObjects / 2} times the size of its largest
 * source. With the default of 8 objects, each merge thus at least quadruples the size, which keeps
 * the same records from being merged over and over.
 *
 * @param minObjects the minimum number of objects in one merge
 * @param maxBytes the maximum size of a merged object's batches
 * @param periodMs objects are merged only if they were uploaded in the same time window of this
 *     length, because an object that has expired only in part must be rewritten
 */
public record ObjectMergePolicy(int minObjects, long maxBytes, long periodMs) {
  private static final int MIN_OBJECTS = 8;
  private static final int MAX_OBJECTS = 256;
  private static final long MAX_PERIOD_MS = DAYS.toMillis(1);
  private static final int OBJECTS_PER_RETENTION = 16;

  /** Limits the list of epoch ends in an object's name, which must fit into 255 characters. */
  private static final int MAX_ENDS_LENGTH = 140;

  /**
   * Returns the policy for a topic's retention limits, where a negative limit means unlimited. An
   * object that has expired only in part must be rewritten, so a merged object may cover only a
   * small share of each limit.
   */
  public static ObjectMergePolicy forRetention(long retentionBytes, long retentionMs) {
    return new ObjectMergePolicy(
        MIN_OBJECTS,
        Math.min(
            ArchivedObject.RANGE_BYTES,
            retentionBytes < 0 ? Long.MAX_VALUE : retentionBytes / OBJECTS_PER_RETENTION),
        retentionMs < 0
            ? Long.MAX_VALUE
            : Math.min(MAX_PERIOD_MS, 1 + retentionMs / OBJECTS_PER_RETENTION));
  }

  /** Returns the groups of objects to merge, each of which becomes one new object. */
  List<List<ObjectName>> chooseMerges(CoveringObjects covering) {
    List<List<ObjectName>> merges = new ArrayList<>();
    List<ObjectName> objects = covering.objects();
    // Never merge the first object after the log's start or after its compacted copy (base). That
    // object may be trimmed, and its age determines when the first base is due.
    for (int i = covering.indexOf(covering.compactedHighWatermark()) + 1; i < objects.size(); ) {
      int count = countMergeable(objects.subList(i, Math.min(objects.size(), i + MAX_OBJECTS)));
      if (count > 1) {
        merges.add(objects.subList(i, i + count));
      }
      i += count;
    }
    return merges;
  }

  /** Returns how many objects at the start of the list to merge, or 1 for no merge. */
  private int countMergeable(List<ObjectName> objects) {
    ObjectName first = objects.get(0);
    List<ObjectName.End> ends = new ArrayList<>(first.ends().subList(0, 1));
    int count = 1;
    long bytes = 0;
    long largestBytes = 0;
    for (int i = 0; i < objects.size(); i++) {
      ObjectName next = objects.get(i);
      ObjectRewrite.addEnds(next, ends);
      bytes += next.batchBytes();
      largestBytes = Math.max(largestBytes, next.batchBytes());
      boolean followsGap = i > 0 && next.firstOffset() > objects.get(i - 1).endOffset();
      if (bytes > maxBytes
          || followsGap
          || next.uploadedAtMs() / periodMs != first.uploadedAtMs() / periodMs
          || ObjectName.formatEnds(ends).length() > MAX_ENDS_LENGTH) {
        break;
      }
      if (i + 1 >= minObjects && 2 * bytes >= minObjects * largestBytes) {
        count = i + 1;
      }
    }
    return count;
  }
}
