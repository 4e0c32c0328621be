package io.tidemark.management.internal.status;

import java.util.List;

/**
 * The progress of a consumer group.
 *
 * @param lag records that it has not committed, in all partitions
 * @param stalledMs the longest time for which one of its partitions has had lag and no commit; 0
 *     below the limit of the settings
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
