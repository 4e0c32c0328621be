package io.tidemark.coordinator.group;

import io.tidemark.coordinator.CoordinatorSettings;

/**
 * @param maxGroups maximum number of groups per coordinator
 * @param maxMembers maximum number of members per group
 * @param maxMembershipBytes maximum size of the IDs and topics of a group's members, because one
 *     record contains them
 * @param log limits of the coordinator's log
 * @param offsetsRetentionMs how long offsets are kept after the last member has left and the last
 *     commit was made (KIP-211)
 */
public record GroupSettings(
    int maxGroups,
    int maxMembers,
    int maxMembershipBytes,
    CoordinatorSettings log,
    long offsetsRetentionMs) {

  private static final long SEVEN_DAYS_MS = 7 * 24 * 3_600_000L;

  /** With these limits, a group with 10,000 partitions fits into one batch. */
  public static final GroupSettings DEFAULT =
      new GroupSettings(10_000, 1_000, 256 << 10, CoordinatorSettings.DEFAULT, SEVEN_DAYS_MS);

  /** One record contains all committed offsets of a group, and another one all pending ones. */
  int maxOffsetBytes() {
    return log.maxRecordBytes();
  }

  /** One record also contains all partitions that the coordinator has assigned in a group. */
  int maxPartitions() {
    return log.maxRecordBytes() / GroupRecord.Member.PARTITION_BYTES;
  }

  /** These limits, or lower ones for a transport with small frames. */
  GroupSettings within(int maxBatchBytes) {
    return new GroupSettings(
        maxGroups,
        maxMembers,
        Math.min(maxMembershipBytes, maxBatchBytes / 4),
        log.within(maxBatchBytes),
        offsetsRetentionMs);
  }

  public GroupSettings withOffsetsRetention(long ms) {
    return new GroupSettings(maxGroups, maxMembers, maxMembershipBytes, log, ms);
  }
}
