package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorSettings;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.protocol.group.GroupResponse;
import org.jspecify.annotations.Nullable;

/**
 * The size limits and the offset retention of a consumer group coordinator.
 *
 * @param maxGroups maximum number of groups per coordinator
 * @param maxMembers maximum number of members per group
 * @param maxMemberBytes maximum size of a member's ID and subscribed topics, and separately of the
 *     assignment that it gets in Kafka's classic protocol. A member must fit into one record of the
 *     coordinator's log
 * @param log the limits for writing to the internal topic in which the coordinator stores its
 *     groups
 * @param offsetsRetentionMs how long offsets are kept after the last member has left and the last
 *     commit was made (KIP-211), or {@link #UNLIMITED_RETENTION}
 */
public record GroupSettings(
    int maxGroups,
    int maxMembers,
    int maxMemberBytes,
    CoordinatorSettings log,
    long offsetsRetentionMs) {

  /** Keeps offsets as long as their topic, unless the coordinator is full. */
  public static final long UNLIMITED_RETENTION = Long.MAX_VALUE;

  /**
   * The limit for all subscriptions of a group, which a classic group leader receives in one
   * response.
   */
  static final int MAX_GROUP_BYTES = 30 << 20;

  /** The default limits, with which a member with 10,000 partitions fits into one batch. */
  public static final GroupSettings DEFAULT =
      new GroupSettings(
          /* maxGroups= */ 10_000,
          /* maxMembers= */ 1_000,
          /* maxMemberBytes= */ 256 << 10,
          CoordinatorSettings.DEFAULT,
          UNLIMITED_RETENTION);

  boolean keepsOffsetsWithTopic() {
    return offsetsRetentionMs == UNLIMITED_RETENTION;
  }

  /**
   * Returns the size limit for a group's committed offsets, and separately for its pending offsets,
   * because each set must fit into one record.
   */
  int maxOffsetBytes() {
    return log.maxRecordBytes();
  }

  /**
   * Returns how many partitions the coordinator can assign in one group. A single member may get
   * all of them, and must still fit into one record.
   */
  int maxPartitions() {
    return log.maxRecordBytes() / GroupRecord.Member.PARTITION_BYTES;
  }

  /**
   * Returns a rejection if the member's size or the group's total size exceeds its limit, and
   * otherwise null.
   */
  GroupResponse.@Nullable Failed validateSize(String subject, int memberBytes, long groupBytes) {
    if (memberBytes <= maxMemberBytes && groupBytes <= MAX_GROUP_BYTES) {
      return null;
    }
    return new GroupResponse.Failed(
        ErrorCode.GROUP_MAX_SIZE_REACHED,
        "a member's %s would need %s bytes of %s, and those of its group %s of %s; divide the topics among several groups"
            .formatted(subject, memberBytes, maxMemberBytes, groupBytes, MAX_GROUP_BYTES));
  }

  /**
   * Returns these settings with the size limits lowered, if necessary, to fit the given batch size.
   */
  GroupSettings within(int maxBatchBytes) {
    return new GroupSettings(
        maxGroups,
        maxMembers,
        Math.min(maxMemberBytes, maxBatchBytes / 4),
        log.limitedToBatchSize(maxBatchBytes),
        offsetsRetentionMs);
  }

  public GroupSettings withOffsetsRetention(long retentionMs) {
    return new GroupSettings(maxGroups, maxMembers, maxMemberBytes, log, retentionMs);
  }
}
