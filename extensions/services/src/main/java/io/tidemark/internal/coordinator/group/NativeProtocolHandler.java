package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.Leave;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Assigned;
import io.tidemark.internal.protocol.group.GroupResponse.Done;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import java.util.List;
import java.util.TreeSet;

/**
 * Handles the heartbeats and departures of Tidemark's own consumers, which the code calls native
 * members. A heartbeat joins the group, reports the partitions that the member still holds, and is
 * answered with the member's assignment.
 */
final class NativeProtocolHandler {
  private final GroupRegistry groups;

  NativeProtocolHandler(GroupRegistry groups) {
    this.groups = groups;
  }

  /**
   * Handles a native consumer's heartbeat: adds the member if it is joining, renews its session,
   * applies a new subscription or frees revoked partitions, and returns its assignment.
   */
  GroupResponse handleHeartbeat(Heartbeat heartbeat, long nowNanos) {
    Group group = groups.getOrNew(heartbeat.groupId());
    String problem = GroupRequestRules.validationErrorOf(heartbeat);
    if (problem != null) {
      return new Failed(ErrorCode.INVALID_REQUEST, problem);
    }
    Group.Member member = group.members.get(heartbeat.memberId());
    if (member == null ? heartbeat.generation() != Heartbeat.JOIN : !member.isNative()) {
      return OffsetCommitFencing.unknownMemberError(group.id, heartbeat.memberId());
    }
    if (member == null) {
      Failed rejection =
          groups.admitMember(
              group, heartbeat.memberId(), subscriptionBytes(heartbeat), heartbeat.topics());
      if (rejection != null) {
        return rejection;
      }
      member =
          group.add(
              heartbeat.memberId(),
              groups.lastAssignmentVersion(),
              subscribedTopics(heartbeat),
              heartbeat.sessionTimeoutMs());
      groups.startGeneration(group);
    }
    boolean joins = heartbeat.generation() == Heartbeat.JOIN;
    if (!joins && heartbeat.version() <= member.joinVersion) {
      // The heartbeat comes from an earlier membership with the same member ID.
      return OffsetCommitFencing.unknownMemberError(group.id, member.id);
    }
    member.recordHeartbeat(nowNanos);
    if (!joins && heartbeat.generation() != group.generation()) {
      return heartbeatResponse(ErrorCode.ILLEGAL_GENERATION, group, member, heartbeat);
    }
    if (!member.topics().equals(subscribedTopics(heartbeat))) {
      Failed rejection =
          groups.admitSubscription(
              group, member.estimatedBytes(), subscriptionBytes(heartbeat), heartbeat.topics());
      if (rejection != null) {
        return rejection;
      }
      member.subscribe(subscribedTopics(heartbeat));
      groups.startGeneration(group);
    } else if (heartbeat.version() == member.assignmentVersion()
        && group.releasePartitions(member, heartbeat.held())) {
      groups.reconcile(group);
      groups.queueWrite(group);
    }
    return heartbeatResponse(ErrorCode.NONE, group, member, heartbeat);
  }

  private static List<String> subscribedTopics(Heartbeat heartbeat) {
    return List.copyOf(new TreeSet<>(heartbeat.topics()));
  }

  /**
   * Creates the response to a native consumer's heartbeat, which omits the assignment if the
   * consumer already has its version.
   */
  private static GroupResponse heartbeatResponse(
      ErrorCode error, Group group, Group.Member member, Heartbeat heartbeat) {
    long knownVersion = heartbeat.version();
    // Withhold the assignment while a transaction may still change its start offsets. After a
    // failover, the log may contain a partition's new owner but not yet the transaction's outcome.
    if (knownVersion != member.assignmentVersion()
        && group.hasPendingStartOffset(member, heartbeat.held())) {
      return new Failed(
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          "an open transaction may still change where member '%s' starts; try again"
              .formatted(member.id));
    }
    return new Assigned(
        error,
        group.generation(),
        member.assignmentVersion(),
        knownVersion == member.assignmentVersion() ? null : group.assignment(member),
        member.isReconciled());
  }

  private static int subscriptionBytes(Heartbeat heartbeat) {
    return GroupRecord.Member.sizeOf(heartbeat.memberId(), heartbeat.topics());
  }

  GroupResponse handleLeave(Leave leave) {
    Group group = groups.getOrNew(leave.groupId());
    Group.Member member = group.members.get(leave.memberId());
    if (member != null && member.isNative()) {
      groups.removeMembers(group, List.of(member));
    }
    return new Done(ErrorCode.NONE);
  }
}
