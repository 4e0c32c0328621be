package io.tidemark.client;

import akka.annotation.DoNotInherit;
import io.tidemark.common.GroupState;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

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

  /** Returns the group's state, which is {@link GroupState#EMPTY} for an unknown group. */
  GroupState state();

  /**
   * Returns the partitions of each member, by member ID. The list is empty for members that
   * distribute their work themselves.
   */
  Map<String, List<TopicPartition>> members();

  /** Returns the sum of {@link Progress#lag} over all partitions. */
  default long lag() {
    return partitions().values().stream().mapToLong(Progress::lag).sum();
  }

  /** How far a group has consumed one partition. */
  interface Progress {
    /** Returns the offset at which the group would continue after a restart. */
    long committed();

    /**
     * Returns the partition's high watermark, which is the offset after the last readable record.
     */
    long latest();

    /**
     * Returns an upper bound for the number of records that the group has yet to commit. It
     * includes the offsets of transaction markers and of records that compaction has removed, but
     * is 0 if only such offsets are left.
     */
    long lag();
  }
}
