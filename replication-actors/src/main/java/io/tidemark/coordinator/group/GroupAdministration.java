package io.tidemark.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.coordinator.CoordinatorLog;
import io.tidemark.coordinator.group.GroupRecord.OffsetsDeleted;
import io.tidemark.protocol.GroupRequest.DeleteOffsets;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.protocol.GroupResponse.Done;
import io.tidemark.protocol.GroupResponse.Failed;
import io.tidemark.protocol.GroupResponse.GroupDescribed;
import java.util.List;

/** Describes and deletes groups for operators. */
final class GroupAdministration {
  /** Kafka's name for an assignor in the coordinator that spreads partitions evenly. */
  private static final String ASSIGNOR = "uniform";

  private final int epoch;
  private final Groups groups;
  private final CoordinatorLog<GroupRecord> log;

  GroupAdministration(int epoch, Groups groups, CoordinatorLog<GroupRecord> log) {
    this.epoch = epoch;
    this.groups = groups;
    this.log = log;
  }

  GroupResponse describe(String groupId) {
    Group group = groups.find(groupId);
    if (group.isEmpty()) {
      return notFound(group);
    }
    return group.classic == null
        ? new GroupDescribed(
            ErrorCode.NONE,
            group.state(),
            group.protocolType(),
            group.hasMembers() ? ASSIGNOR : "",
            GroupListing.membersOf(group),
            List.of())
        : new GroupDescribed(
            ErrorCode.NONE,
            group.state(),
            group.protocolType(),
            group.classic.protocol(),
            List.of(),
            group.classic.members());
  }

  GroupResponse delete(String groupId) {
    Group group = groups.find(groupId);
    if (group.isEmpty()) {
      return notFound(group);
    }
    if (group.hasMembers() || !group.pending.isEmpty()) {
      return notEmpty(group);
    }
    groups.delete(group);
    return new Done(ErrorCode.NONE);
  }

  GroupResponse deleteOffsets(DeleteOffsets request) {
    Group group = groups.find(request.groupId());
    if (group.isEmpty()) {
      return notFound(group);
    }
    if (group.classic != null && group.hasMembers()) {
      return notEmpty(group);
    }
    if (request.partitions().stream().anyMatch(group::subscribesTo)) {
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
    record.partitions().forEach(groups.find(record.groupId()).offsets::remove);
  }

  private static Failed notFound(Group group) {
    return new Failed(
        ErrorCode.GROUP_ID_NOT_FOUND, "group '%s' does not exist".formatted(group.id));
  }

  private static Failed notEmpty(Group group) {
    return new Failed(
        ErrorCode.NON_EMPTY_GROUP,
        "group '%s' has members or open transactions; stop them first".formatted(group.id));
  }
}
