package io.tidemark.client;

import io.tidemark.common.GroupState;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * The members, the committed offsets and the lag of a consumer group.
 *
 * @param partitions the partitions for which the group has committed an offset
 * @param members the partitions of each member, by its ID; none for members that assign their work
 *     themselves
 */
public record GroupDescription(
    String groupId,
    SortedMap<TopicPartition, Progress> partitions,
    GroupState state,
    Map<String, List<TopicPartition>> members) {

  /**
   * @param committed offset of the next record that the group reads after a restart
   * @param latest offset of the next record that will be written
   * @param lag at most this many records are not committed yet. It counts offsets, also those of
   *     markers and of records that compaction has removed. It is 0 when only such offsets are left
   */
  public record Progress(long committed, long latest, long lag) {}

  /** Number of records that the group has not committed yet, over all partitions. */
  public long lag() {
    return partitions.values().stream().mapToLong(Progress::lag).sum();
  }
}
