package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupChanged;
import io.tidemark.internal.protocol.group.ClassicMemberIds;
import io.tidemark.internal.protocol.group.GroupRequest.ClassicHeartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.JoinGroup;
import io.tidemark.internal.protocol.group.GroupRequest.RemoveMember;
import io.tidemark.internal.protocol.group.GroupRequest.ReserveMemberId;
import io.tidemark.internal.protocol.group.GroupRequest.SyncGroup;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Done;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Handles the join, sync, heartbeat and leave requests of Kafka's classic group protocol at a group
 * coordinator. It finds or creates the group, checks the size limits and conflicts with members of
 * other protocols, and leaves the rebalance itself to {@link ClassicGroup}.
 */
final class ClassicProtocolHandler {
  private static final int MAX_RESERVED_IDS = 10_000;

  private final GroupRegistry groups;
  private final GroupSettings settings;

  /**
   * IDs with which no member has joined yet, the oldest first (KIP-394). They are not in the log: a
   * client whose ID is lost asks for another one.
   */
  private final Set<String> reservedMemberIds = new LinkedHashSet<>();

  private final class Context implements ClassicGroup.Context {
    private final Group group;

    Context(Group group) {
      this.group = group;
    }

    @Override
    public void queueWrite() {
      groups.queueWrite(group);
    }

    @Override
    public boolean coordinatorAssigns() {
      return group.coordinatorAssigns();
    }

    @Override
    public Map<String, ByteBuffer> assign() {
      MixedProtocolGroup mixed = groups.mixedProtocolView(group);
      if (mixed.updateProxies()) {
        groups.startGeneration(group);
      }
      mixed.releaseRevoked();
      groups.reconcile(group);
      return mixed.assign();
    }

    @Override
    public boolean needsRebalance() {
      return groups.mixedProtocolView(group).needsRebalance();
    }
  }

  ClassicProtocolHandler(GroupRegistry groups, GroupSettings settings) {
    this.groups = groups;
    this.settings = settings;
  }

  /** Adds the classic members to a group that was just restored from this record. */
  void load(GroupChanged record) {
    Group group = groups.getOrNew(record.groupId());
    for (GroupRecord.ClassicState stored : record.classic()) {
      ClassicGroup classic = classicGroupOf(group);
      group.attachClassic(classic);
      classic.restore(stored);
      groups.mixedProtocolView(group).restoreTopics();
    }
    if (group.hasMembers()) {
      group.markActive();
    }
  }

  /**
   * Returns the group's classic protocol state or, if it has none, an empty state that is not
   * attached to the group.
   */
  private ClassicGroup classicGroupOf(Group group) {
    return group.classic() != null
        ? group.classic()
        : new ClassicGroup(group.id, new Context(group));
  }

  /**
   * Remembers a member ID with which a client is about to join, and forgets the oldest reservation
   * if there are too many.
   */
  GroupResponse reserveMemberId(ReserveMemberId request) {
    reservedMemberIds.add(request.memberId());
    if (reservedMemberIds.size() > MAX_RESERVED_IDS) {
      reservedMemberIds.remove(reservedMemberIds.iterator().next());
    }
    return new Done(ErrorCode.NONE);
  }

  /**
   * Checks a JoinGroup request against the limits and the members of other protocols, and passes it
   * to the group, which is created if necessary.
   */
  void handleJoin(JoinGroup request, Consumer<GroupResponse> respond, long nowNanos) {
    Group group = groups.getOrNew(request.groupId());
    String memberId = request.member().id();
    boolean isNew = reservedMemberIds.remove(memberId) || request.isNew();
    Group.Member instanceOwner = group.findStaticConsumer(ClassicMemberIds.instanceIdOf(memberId));
    Failed rejection =
        instanceOwner != null && !(isNew && instanceOwner.requireConsumer().hasLeftTemporarily())
            ? ClassicGroup.FENCED_INSTANCE
            : ClassicGroupAdmission.validateJoin(request, group, settings);
    if (rejection == null && group.coordinatorAssigns()) {
      rejection =
          groups.admitSubscription(
              group, 0, 0, request.member().subscription().orElseThrow().topics());
    }
    if (rejection == null) {
      long previousBytes = group.classic() == null ? 0 : group.classic().bytesOf(memberId);
      rejection = groups.reserveHeap(group.id, request.member().estimatedBytes() - previousBytes);
    }
    if (rejection == null && isNew) {
      rejection = groups.register(group);
    }
    if (rejection != null) {
      respond.accept(rejection);
      return;
    }
    if (instanceOwner != null) {
      // The static member has switched from KIP-848 to the classic protocol, so remove its old
      // membership.
      groups.removeMembers(group, List.of(instanceOwner));
    }
    if (isNew) {
      group.attachClassic(classicGroupOf(group));
      group.markActive();
      group.activity.noteNewMember(
          request.member().subscription().map(it -> it.topics()).orElse(List.of()));
    }
    classicGroupOf(group)
        .handleJoin(
            new JoinGroup(group.id, isNew, request.protocolType(), request.member()),
            respond,
            nowNanos);
  }

  /**
   * Checks the size of the assignments in a SyncGroup request, and passes the request to the group.
   */
  void handleSync(SyncGroup request, Consumer<GroupResponse> respond, long nowNanos) {
    Failed rejection = ClassicGroupAdmission.validateSync(request, settings);
    if (rejection == null) {
      long bytes = request.assignments().values().stream().mapToLong(ByteBuffer::remaining).sum();
      rejection =
          groups.reserveHeap(
              request.groupId(), bytes - groups.getOrNew(request.groupId()).assignmentBytes());
    }
    if (rejection == null) {
      classicGroupOf(groups.getOrNew(request.groupId())).handleSync(request, respond, nowNanos);
    } else {
      respond.accept(rejection);
    }
  }

  GroupResponse handleHeartbeat(ClassicHeartbeat request, long nowNanos) {
    Failed rejection =
        classicGroupOf(groups.getOrNew(request.groupId()))
            .handleHeartbeat(request.memberId(), request.generation(), nowNanos);
    return rejection == null ? new Done(ErrorCode.NONE) : rejection;
  }

  /**
   * Removes a member, whichever protocol it uses, because operators send this request for all kinds
   * of members.
   */
  GroupResponse handleRemoveMember(RemoveMember request, long nowNanos) {
    Group group = groups.getOrNew(request.groupId());
    String memberId = request.memberId();
    Group.Member member =
        ClassicMemberIds.isInstanceIdOnly(memberId)
            ? group.findStaticConsumer(ClassicMemberIds.instanceIdOf(memberId))
            : group.members.get(memberId);
    if (member == null || member.isProxy()) {
      return classicGroupOf(group).handleLeave(memberId, nowNanos);
    }
    groups.removeMembers(group, List.of(member));
    return new Done(ErrorCode.NONE);
  }
}
