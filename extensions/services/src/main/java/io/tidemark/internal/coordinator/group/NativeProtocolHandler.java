package io.tidemark.internal.coordinator.group;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.Leave;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Assigned;
import io.tidemark.internal.protocol.group.GroupResponse.Done;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * Handles the heartbeats and departures of Tidemark's own consumers, which the code calls native
 * members. A heartbeat joins the group, reports the partitions that the member still holds, and is
 * answered with the member's assignment.
 *
 * <p>If the member already has its assignment, it may let the response wait for the next change, so
 * that a rebalance need not wait for the member's next heartbeat. A new generation alone ends no
 * wait, because each join would then wake all members of a large group.
 */
final class NativeProtocolHandler {
  /** A heartbeat that has been applied, and whose response waits for a new assignment. */
  private record WaitingHeartbeat(
      Heartbeat heartbeat, Group group, long deadlineNanos, Consumer<GroupResponse> respond) {}

  private final GroupRegistry groups;
  private final int maxWaitingHeartbeats;

  /** The waiting heartbeats, in their order of arrival. */
  private final Map<Group.Member, WaitingHeartbeat> waiting = new LinkedHashMap<>();

  /** The coordinator's last assignment version when the waiting heartbeats were last checked. */
  private long checkedVersion;

  NativeProtocolHandler(GroupRegistry groups, GroupSettings settings) {
    this.groups = groups;
    // Waiting heartbeats count as pending requests, and must leave room for offset commits.
    this.maxWaitingHeartbeats = settings.log().maxPendingReplies() / 2;
  }

  /** Applies a heartbeat, and responds at once unless the response may wait for a change. */
  void handleHeartbeat(Heartbeat heartbeat, Consumer<GroupResponse> respond, long nowNanos) {
    GroupResponse response = applyHeartbeat(heartbeat, nowNanos);
    boolean hasNoNews =
        response instanceof Assigned assigned
            && assigned.generation() == heartbeat.generation()
            && assigned.version() == heartbeat.version();
    if (!hasNoNews || heartbeat.maxWaitMs() <= 0) {
      respond.accept(response);
      return;
    }
    Group group = groups.requireGroup(heartbeat.groupId());
    Group.Member member = requireNonNull(group.members.get(heartbeat.memberId()));
    WaitingHeartbeat superseded = waiting.remove(member);
    if (superseded != null) {
      endWait(member, superseded);
    }
    if (waiting.size() >= maxWaitingHeartbeats) {
      respond.accept(response);
      return;
    }
    long waitNanos = MILLISECONDS.toNanos(Math.min(heartbeat.maxWaitMs(), Heartbeat.MAX_WAIT_MS));
    waiting.put(member, new WaitingHeartbeat(heartbeat, group, nowNanos + waitNanos, respond));
  }

  /** Responds to the waiting heartbeats of the members whose assignments have changed. */
  void respondToChanges() {
    if (checkedVersion != groups.lastAssignmentVersion()) {
      checkedVersion = groups.lastAssignmentVersion();
      endWaitsIf((member, it) -> member.assignmentVersion() != it.heartbeat().version());
    }
  }

  /** Responds to the heartbeats that have waited long enough, or whose members were removed. */
  void handleTimePassed(long nowNanos) {
    respondToChanges();
    endWaitsIf((member, it) -> it.deadlineNanos() <= nowNanos || isRemoved(member, it.group()));
  }

  private void endWaitsIf(BiPredicate<Group.Member, WaitingHeartbeat> isReady) {
    for (var iterator = waiting.entrySet().iterator(); iterator.hasNext(); ) {
      var entry = iterator.next();
      if (isReady.test(entry.getKey(), entry.getValue())) {
        endWait(entry.getKey(), entry.getValue());
        iterator.remove();
      }
    }
  }

  /**
   * Responds with the current state. It does not renew the session of a member that may be dead.
   */
  private static void endWait(Group.Member member, WaitingHeartbeat wait) {
    Group group = wait.group();
    wait.respond()
        .accept(
            isRemoved(member, group)
                ? OffsetCommitFencing.unknownMemberError(group.id, member.id)
                : heartbeatResponse(ErrorCode.NONE, group, member, wait.heartbeat()));
  }

  private static boolean isRemoved(Group.Member member, Group group) {
    return !member.equals(group.members.get(member.id));
  }

  /**
   * Applies a native consumer's heartbeat: adds the member if it is joining, renews its session,
   * applies a new subscription or frees revoked partitions, and returns its assignment.
   */
  private GroupResponse applyHeartbeat(Heartbeat heartbeat, long nowNanos) {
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
