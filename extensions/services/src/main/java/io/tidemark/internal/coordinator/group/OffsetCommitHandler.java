package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord.OffsetsCommitted;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.FetchOffsets;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Done;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import io.tidemark.internal.protocol.group.GroupResponse.OffsetsFetched;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Commits and fetches the offsets of groups, for the members of all protocols and for consumers
 * that are no members. Offsets in a transaction pass the same checks here, and then wait in {@link
 * TransactionalOffsetCommits}.
 */
final class OffsetCommitHandler {
  private final int epoch;
  private final GroupRegistry groups;
  private final GroupSettings settings;
  private final CoordinatorLog<GroupRecord> log;

  OffsetCommitHandler(
      int epoch, GroupRegistry groups, GroupSettings settings, CoordinatorLog<GroupRecord> log) {
    this.epoch = epoch;
    this.groups = groups;
    this.settings = settings;
    this.log = log;
  }

  GroupResponse handleFetch(FetchOffsets fetch) {
    Group group = groups.getOrNew(fetch.groupId());
    return new OffsetsFetched(
        ErrorCode.NONE,
        List.copyOf(group.offsets.values()),
        List.copyOf(group.pendingOffsets.partitions()));
  }

  /**
   * Commits offsets outside a transaction. For a native or classic member, the commit also counts
   * as a heartbeat.
   */
  GroupResponse handleCommit(CommitOffsets commit, long nowNanos) {
    Group group = groups.getOrNew(commit.groupId());
    String problem = GroupRequestRules.validationErrorOf(commit);
    if (problem != null) {
      return new Failed(ErrorCode.INVALID_REQUEST, problem);
    }
    if (commit.offsets().isEmpty() && commit.memberId().isEmpty() && !group.exists()) {
      // A consumer with assigned partitions reports that it runs, but has no offsets to keep.
      return new Done(ErrorCode.NONE);
    }
    Group.Member member = group.members.get(commit.memberId());
    if (member != null && member.isNative()) {
      member.recordHeartbeat(nowNanos);
    } else if (group.classic() != null) {
      group.classic().handleHeartbeat(commit.memberId(), commit.generation(), nowNanos);
    }
    Failed rejection = admitCommit(group, commit, /* inTransaction= */ false);
    if (rejection != null) {
      return rejection;
    }
    // A delayed or repeated commit must not overwrite the offsets of a later one.
    if (member != null
        && member.isNative()
        && !member.tryAdvanceCommitSequence(commit.sequence())) {
      return new Done(ErrorCode.NONE);
    }

    if (commit.setsInitialOffsets() && hasOffsetsInTopicsOf(group, commit.offsets())) {
      return new Done(ErrorCode.NONE);
    }
    group.putOffsets(commit.offsets());
    log.append(() -> offsetsRecord(group, commit.offsets()));
    if (!group.pendingOffsets.isEmpty() && !commit.setsInitialOffsets()) {
      group.pendingOffsets.dropSuperseded(commit.offsets());
      groups.handlePendingOffsetsChanged(group, List.of());
    }
    return new Done(ErrorCode.NONE);
  }

  /** Returns whether the group already has a committed offset in any topic of the given offsets. */
  private static boolean hasOffsetsInTopicsOf(Group group, List<CommittedOffset> offsets) {
    Set<UUID> ids =
        offsets.stream().map(it -> it.partition().topicId()).collect(Collectors.toSet());
    return group.offsets.values().stream()
        .anyMatch(it -> it.offset() >= 0 && ids.contains(it.partition().topicId()));
  }

  /**
   * Checks whether the offsets may be added to a transaction, and registers the group if necessary.
   * Returns a rejection, or null on success.
   */
  @Nullable Failed admitInTransaction(CommitOffsets commit) {
    String problem = GroupRequestRules.validationErrorOf(commit);
    if (problem != null) {
      return new Failed(ErrorCode.INVALID_REQUEST, problem);
    }
    return admitCommit(groups.getOrNew(commit.groupId()), commit, /* inTransaction= */ true);
  }

  /**
   * Checks an offset commit against the sender's membership and the size limits, reserves the heap,
   * and registers the group if necessary. Returns a rejection, or null on success.
   */
  private @Nullable Failed admitCommit(Group group, CommitOffsets commit, boolean inTransaction) {
    Failed rejection =
        OffsetCommitFencing.validate(group, commit, inTransaction, groups.baseVersion());
    if (rejection == null && !makeRoom(group, commit.offsets())) {
      return new Failed(
          ErrorCode.INVALID_COMMIT_OFFSET_SIZE,
          "the offsets of group '%s' would take more than %s bytes; use less metadata, or delete old offsets"
              .formatted(group.id, settings.maxOffsetBytes()));
    }
    if (rejection == null) {
      rejection =
          groups.reserveHeap(
              group.id,
              (long) group.offsetBytesWith(commit.offsets()) - group.offsetBytesWith(List.of()));
    }
    if (rejection != null) {
      return rejection;
    }
    return groups.register(group);
  }

  /**
   * Returns whether the offsets fit within the group's limit, after dropping the offsets of deleted
   * topics if necessary.
   */
  private boolean makeRoom(Group group, List<CommittedOffset> offsets) {
    if (group.offsetBytesWith(offsets) <= settings.maxOffsetBytes()) {
      return true;
    }
    Set<UUID> existing =
        groups.topics().values().stream()
            .map(TopicIdAndPartitionCount::id)
            .collect(Collectors.toSet());
    List<PartitionId> removed =
        group.offsets.keySet().stream().filter(it -> !existing.contains(it.topicId())).toList();
    if (!removed.isEmpty()) {
      removed.forEach(group.offsets::remove);
      log.append(() -> new GroupRecord.OffsetsDeleted(epoch, group.id, removed));
    }
    return group.offsetBytesWith(offsets) <= settings.maxOffsetBytes();
  }

  /**
   * Creates the record from the group's current offsets rather than the request's. A rewrite of the
   * group's state may precede this record in the log, and must not be overwritten with older
   * offsets.
   */
  private OffsetsCommitted offsetsRecord(Group group, List<CommittedOffset> offsets) {
    return new OffsetsCommitted(
        epoch,
        group.id,
        offsets.stream()
            .map(CommittedOffset::partition)
            .distinct()
            .map(group.offsets::get)
            .filter(Objects::nonNull)
            .toList());
  }
}
