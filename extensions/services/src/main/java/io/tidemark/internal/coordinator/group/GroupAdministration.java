package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord.OffsetsDeleted;
import io.tidemark.internal.protocol.group.ConsumerProtocol;
import io.tidemark.internal.protocol.group.GroupRequest.DeleteOffsets;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.DescribedConsumer;
import io.tidemark.internal.protocol.group.GroupResponse.Done;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import io.tidemark.internal.protocol.group.GroupResponse.GroupDescribed;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Handles administrative requests at a consumer group coordinator: describing a group, deleting it,
 * and deleting its committed offsets. It refuses to delete a group that still has members, or the
 * offsets of a topic to which members still subscribe.
 */
final class GroupAdministration {
  private final int epoch;
  private final GroupRegistry groups;
  private final CoordinatorLog<GroupRecord> log;

  GroupAdministration(int epoch, GroupRegistry groups, CoordinatorLog<GroupRecord> log) {
    this.epoch = epoch;
    this.groups = groups;
    this.log = log;
  }

  GroupResponse describe(String groupId) {
    Group group = groups.getOrNew(groupId);
    if (!group.exists()) {
      return notFoundError(group);
    }
    String leadersAssignor = group.classic() == null ? "" : group.classic().protocol();
    return new GroupDescribed(
        ErrorCode.NONE,
        group.state(),
        group.protocolType(),
        group.coordinatorAssigns() ? group.assignor() : leadersAssignor,
        GroupListing.membersOf(group, groups.topics()),
        group.classic() == null ? List.of() : group.classic().members(),
        group.members.values().stream()
            .filter(it -> it.consumer() != null)
            .map(
                member ->
                    new DescribedConsumer(
                        member.requireConsumer().membership(),
                        member.requireConsumer().epoch(),
                        List.copyOf(member.target())))
            .toList(),
        group.consumerEpoch(),
        group.readTopicIds(groups.topics()));
  }

  /** Deletes a group and its offsets, unless it has members or open transactions. */
  GroupResponse delete(String groupId) {
    Group group = groups.getOrNew(groupId);
    if (!group.exists()) {
      return notFoundError(group);
    }
    if (group.hasMembers() || !group.pendingOffsets.isEmpty()) {
      return notEmptyError(group);
    }
    groups.delete(group);
    return new Done(ErrorCode.NONE);
  }

  GroupResponse deleteOffsets(DeleteOffsets request) {
    Group group = groups.getOrNew(request.groupId());
    if (!group.exists()) {
      return notFoundError(group);
    }
    if (group.hasClassicMembers() && !group.protocolType().equals(ConsumerProtocol.TYPE)) {
      return notEmptyError(group);
    }
    Set<UUID> subscribed =
        group.subscribedTopics().stream()
            .map(groups.topics()::get)
            .filter(Objects::nonNull)
            .map(TopicIdAndPartitionCount::id)
            .collect(Collectors.toSet());
    if (request.partitions().stream().anyMatch(it -> subscribed.contains(it.topicId()))) {
      return new Failed(
          ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC,
          "members of group '%s' read this topic; stop them first".formatted(group.id));
    }
    OffsetsDeleted record =
        new OffsetsDeleted(
            epoch,
            group.id,
            request.partitions().stream().distinct().filter(group.offsets::containsKey).toList());
    apply(record);
    log.append(() -> record);
    return new Done(ErrorCode.NONE);
  }

  void apply(OffsetsDeleted record) {
    record.partitions().forEach(groups.getOrNew(record.groupId()).offsets::remove);
  }

  private static Failed notFoundError(Group group) {
    return new Failed(
        ErrorCode.GROUP_ID_NOT_FOUND, "group '%s' does not exist".formatted(group.id));
  }

  private static Failed notEmptyError(Group group) {
    return new Failed(
        ErrorCode.NON_EMPTY_GROUP,
        "group '%s' has members or open transactions; stop them first".formatted(group.id));
  }
}
