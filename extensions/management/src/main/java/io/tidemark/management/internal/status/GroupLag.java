package io.tidemark.management.internal.status;

import java.util.List;
import org.jspecify.annotations.Nullable;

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
   * The group's progress in one partition.
   *
   * @param member the ID of the member to which the partition is assigned, or null
   * @param committed the committed offset, or −1 if there is none. The lag then counts the records
   *     written since the group was first seen
   * @param highWatermark the partition's high watermark, or −1 if no replica has reported it
   */
  public record Position(
      String topic,
      int partition,
      @Nullable String member,
      long committed,
      long highWatermark,
      long lag,
      long stalledMs) {}
}
