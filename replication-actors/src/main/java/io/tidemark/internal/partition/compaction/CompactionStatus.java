package io.tidemark.internal.partition.compaction;

import org.jspecify.annotations.Nullable;

/**
 * Monitoring data about log compaction on one replica. A pass is one run of compaction over the
 * log. The counters start at zero when the replica starts.
 *
 * @param failure why the last pass failed; null if it did not
 * @param overdueMs for how long a pass has been overdue; 0 if none is
 * @param overdueReason why it is overdue; null if none is
 * @param passes number of passes that ended without a failure, including those that found nothing
 *     to remove
 * @param freedBytes by how much these passes have reduced the log
 * @param cleanedBytes size of the part of the log that has already been compacted
 * @param logBytes size of the whole log when the replica last checked whether a pass is due
 * @param deadBytes size of the records that the last pass found to be superseded by newer records,
 *     but did not remove
 */
public record CompactionStatus(
    @Nullable String failure,
    long overdueMs,
    @Nullable String overdueReason,
    long passes,
    long freedBytes,
    long cleanedBytes,
    long logBytes,
    long deadBytes) {
  public static final CompactionStatus NONE =
      new CompactionStatus(
          /* failure= */ null,
          /* overdueMs= */ 0,
          /* overdueReason= */ null,
          /* passes= */ 0,
          /* freedBytes= */ 0,
          /* cleanedBytes= */ 0,
          /* logBytes= */ 0,
          /* deadBytes= */ 0);
}
