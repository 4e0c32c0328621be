package io.tidemark.internal.replica.compaction;

/**
 * The compaction of one replica, for monitoring. The counts begin when the replica starts.
 *
 * @param failure why the last pass failed; null if it did not
 * @param overdueMs for how long a pass has been overdue; 0 if none is
 * @param overdueReason why it is overdue; null if none is
 * @param passes number of passes that ended without a failure, including those that found nothing
 *     to remove
 * @param freedBytes by how much these passes have reduced the log
 * @param cleanedBytes size of the log's cleaned part
 * @param logBytes size of all its records at the last check
 * @param deadBytes size of the replaced records that the last pass has found, and not removed
 */
public record CompactionStatus(
    String failure,
    long overdueMs,
    String overdueReason,
    long passes,
    long freedBytes,
    long cleanedBytes,
    long logBytes,
    long deadBytes) {
  public static final CompactionStatus NONE = new CompactionStatus(null, 0, null, 0, 0, 0, 0, 0);
}
