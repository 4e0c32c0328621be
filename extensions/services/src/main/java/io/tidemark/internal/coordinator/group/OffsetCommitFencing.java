package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.GroupState;
import io.tidemark.internal.protocol.group.ClassicMemberIds;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import org.jspecify.annotations.Nullable;

/**
 * Rejects offset commits from consumers whose group membership is outdated, so that they cannot
 * overwrite the progress of a partition's new owner. A member that uses Tidemark's own client may
 * commit only the partitions that it holds. As in Kafka, a Kafka consumer may commit any partition
 * in its current generation or member epoch.
 */
final class OffsetCommitFencing {
  private OffsetCommitFencing() {}

  /**
   * Returns a rejection, or null if the member may commit these offsets.
   *
   * @param baseVersion all assignment versions that this coordinator has issued are above this
   *     value
   */
  static @Nullable Failed validate(
      Group group, CommitOffsets commit, boolean inTransaction, long baseVersion) {
    if (commit.fromKafka()) {
      return validateKafkaCommit(group, commit, inTransaction);
    }
    if (commit.memberId().isEmpty()) {
      boolean isAllowed = inTransaction || commit.setsInitialOffsets() || !group.hasMembers();
      return isAllowed ? null : unknownMemberError(group.id, "");
    }
    Group.Member member = group.members.get(commit.memberId());
    if (member == null
        || !member.isNative()
        || (inTransaction && commit.version() <= member.joinVersion)) {
      return unknownMemberError(group.id, commit.memberId());
    }
    // In a transaction, check ownership but not the generation, so that a rebalance does not abort
    // the transactions of members that keep their partitions.
    return inTransaction
        ? validateOwnership(group, member, commit)
        : validateNativeCommit(group, member, commit, baseVersion);
  }

  /**
   * Checks a Kafka client's commit against its generation or member epoch. Returns a rejection, or
   * null if the commit is allowed.
   */
  private static @Nullable Failed validateKafkaCommit(
      Group group, CommitOffsets commit, boolean inTransaction) {
    // A commit without a generation comes from a client that assigns its partitions manually, even
    // if it carries a member or instance ID.
    boolean isAnonymous = commit.memberId().isEmpty() && commit.instanceId().isEmpty();
    if (commit.generation() < 0 && (!group.hasMembers() || (inTransaction && isAnonymous))) {
      return null;
    }
    if (!group.exists()) {
      return new Failed(
          commit.legacy() ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.GROUP_ID_NOT_FOUND,
          "group '%s' does not exist; join again".formatted(group.id));
    }
    Group.Member member = group.members.get(commit.memberId());
    if (member != null && member.consumer() != null) {
      return validateMemberEpoch(member, commit, inTransaction);
    }
    if (group.classic() == null) {
      return unknownMemberError(group.id, commit.memberId());
    }
    boolean namesOtherInstance =
        !commit.instanceId().isEmpty()
            && !commit.instanceId().equals(ClassicMemberIds.instanceIdOf(commit.memberId()));
    Failed outdated =
        group
            .classic()
            .validateGeneration(
                namesOtherInstance
                    ? ClassicMemberIds.ofInstance(commit.instanceId())
                    : commit.memberId(),
                commit.generation());
    boolean lacksAssignment =
        !inTransaction && group.classic().state() == GroupState.COMPLETING_REBALANCE;
    return outdated == null && lacksAssignment ? ClassicMember.REJOIN : outdated;
  }

  /**
   * Checks a KIP-848 consumer's commit against its member epoch. Returns a rejection, or null if
   * the commit is allowed.
   */
  private static @Nullable Failed validateMemberEpoch(
      Group.Member member, CommitOffsets commit, boolean inTransaction) {
    if (commit.legacy() && !inTransaction) {
      return new Failed(
          ErrorCode.UNSUPPORTED_VERSION,
          "group.protocol=consumer needs OffsetCommit of version 9 or later");
    }
    if (member.requireConsumer().mayCommit(commit.generation(), commit.offsets())) {
      return null;
    }
    return new Failed(
        commit.legacy() ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH,
        "member '%s' has not had these partitions ever since epoch %s; nothing was committed"
            .formatted(member.id, commit.generation()));
  }

  /**
   * Checks that a native member has the current generation and an assignment from this coordinator,
   * and holds the partitions. Returns a rejection, or null if the commit is allowed.
   */
  private static @Nullable Failed validateNativeCommit(
      Group group, Group.Member member, CommitOffsets commit, long baseVersion) {
    if (commit.generation() != group.generation()) {
      return new Failed(
          ErrorCode.ILLEGAL_GENERATION,
          "group '%s' has generation %s, but the commit of member '%s' has %s; nothing was committed"
              .formatted(group.id, group.generation(), member.id, commit.generation()));
    }
    if (commit.version() <= baseVersion) {
      return new Failed(
          ErrorCode.ILLEGAL_GENERATION,
          "member '%s' of group '%s' has sent no heartbeat since the coordinator moved here; nothing was committed"
              .formatted(member.id, group.id));
    }
    return validateOwnership(group, member, commit);
  }

  /**
   * Returns a rejection if the commit includes a partition that the member does not hold, and
   * otherwise null.
   */
  private static @Nullable Failed validateOwnership(
      Group group, Group.Member member, CommitOffsets commit) {
    for (CommittedOffset offset : commit.offsets()) {
      if (!member.held.contains(offset.partition())) {
        return new Failed(
            ErrorCode.ILLEGAL_GENERATION,
            "member '%s' of group '%s' no longer has %s; nothing was committed"
                .formatted(member.id, group.id, offset.partition()));
      }
    }
    return null;
  }

  static Failed unknownMemberError(String groupId, String memberId) {
    if (memberId.isEmpty()) {
      return new Failed(
          ErrorCode.UNKNOWN_MEMBER_ID,
          "group '%s' has active members, and only they can commit; stop them first, or use another group id"
              .formatted(groupId));
    }
    return new Failed(
        ErrorCode.UNKNOWN_MEMBER_ID,
        "group '%s' has no member '%s', or has removed it; join again"
            .formatted(groupId, memberId));
  }
}
