package io.tidemark.management.internal.status;

import java.util.List;

/**
 * How far a consumer group is behind, in total and in each partition, as the dashboard and the
 * metrics show it.
 *
 * @param coordinator the ID of the node that coordinates the group
 * @param lag the distance between the committed offsets and the high watermarks, summed over all
 *     partitions. Offsets that are known to have no records to consume, for example because
 *     retention has deleted them, do not count
 * @param stalledMs the longest time for which a partition has had unread records but no commit, or
 *     0 while that is below {@code tidemark.management.group-stalled-after}
 */
public record GroupLag(
    String id,
    int coordinator,
    List<String> members,
    long lag,
    long stalledMs,
    List<Position> partitions) {
  /**
   * @param member who reads the partition; null for nobody
   * @param committed −1 for none; the lag then counts from the time when the group was first seen
   * @param highWatermark −1 when no replica has answered
   */
  public record Position(
      String topic,
      int partition,
      String member,
      long committed,
      long highWatermark,
      long lag,
      long stalledMs) {}
}
