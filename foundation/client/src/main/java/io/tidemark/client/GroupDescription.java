package io.tidemark.client;

import akka.annotation.DoNotInherit;
import io.tidemark.common.GroupState;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.Stream;

/** A snapshot of a consumer group's members, committed offsets and lag. */
@DoNotInherit
public interface GroupDescription {
  /** Returns the group's ID. */
  String groupId();

  /**
   * Returns the progress in each partition for which the group has committed an offset, sorted by
   * topic and partition.
   */
  SortedMap<TopicPartition, Progress> partitions();

  /**
   * Returns the progress in the partitions that the group reads, but for which it has not committed
   * an offset. All their records count as lag. The map is empty if the group has had no members for
   * some minutes, because its coordinator then does not know which topics it reads.
   */
  SortedMap<TopicPartition, Progress> uncommittedPartitions();

  /** Returns the group's state, which is {@link GroupState#EMPTY} for an unknown group. */
  GroupState state();

  /**
   * Returns the partitions of each member, by member ID. The list is empty for members that
   * distribute their work themselves.
   */
  Map<String, List<TopicPartition>> members();

  /** Returns the sum of {@link Progress#lag} over all partitions, with and without a commit. */
  default long lag() {
    return Stream.concat(partitions().values().stream(), uncommittedPartitions().values().stream())
        .mapToLong(Progress::lag)
        .sum();
  }

  /** How far a group has consumed one partition. */
  interface Progress {
    /**
     * Returns the offset at which the group would continue after a restart, or −1 in {@link
     * GroupDescription#uncommittedPartitions}.
     */
    long committed();

    /**
     * Returns the partition's high watermark, which is the offset after the last readable record.
     */
    long latest();

    /**
     * Returns an upper bound for the number of records that the group has yet to commit. It
     * includes the offsets of transaction markers and of records that compaction has removed, but
     * is 0 if only such offsets are left. If the group has no offset, or its offset is out of
     * range, all records in the log count.
     */
    long lag();

    /**
     * Returns whether the committed offset is beyond the log's end, or below its start because
     * records were deleted before the group committed them.
     */
    boolean isOutOfRange();
  }
}
