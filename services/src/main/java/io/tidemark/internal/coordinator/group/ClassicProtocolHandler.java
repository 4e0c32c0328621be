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
  private final Set<String> reserved = new LinkedHashSet<>();

  private final class Context implements ClassicGroup.Context {
    private final Group group;

    Context(Group group) {
      this.group = group;
    }

    @Override
    public void changed() {
      groups.changed(group);
    }

    @Override
    public boolean coordinatorAssigns() {
      return group.coordinatorAssigns();
    }

    @Override
    public Map<String, ByteBuffer> assign() {
      MixedProtocolGroup mixed = groups.mixed(group);
      if (mixed.updateProxies()) {
        groups.newGeneration(group);
      }
      mixed.release();
      groups.settle(group);
      return mixed.assign();
    }

    @Override
    public boolean needsRebalance() {
      return groups.mixed(group).needsRebalance();
    }
  }

  ClassicProtocolHandler(GroupRegistry groups, GroupSettings settings) {
    this.groups = groups;
    this.settings = settings;
  }

  /** Adds the classic members to a group that was just restored from this record. */
  void load(GroupChanged record) {
    Group group = groups.find(record.groupId());
    for (GroupRecord.ClassicState stored : record.classic()) {
      ClassicGroup classic = of(group); group.attachClassic(classic); classic.restore(stored);
      groups.mixed(group).restoreTopics();
    }
    if (group.hasMembers()) {
      group.markActive();
    }
  }

  /** Returns the group's classic protocol state or, if it has none, an empty state that is not attached to the group. */
  private ClassicGroup of(Group group) {
    return group.classic() != null ? group.classic() : new ClassicGroup(group.id, new Context(group));
  }

  /** Remembers a member ID with which a client is about to join, and forgets the oldest reservation if there are too many. */
  GroupResponse reserve(ReserveMemberId request) {
    reserved.add(request.memberId());
    if (reserved.size() > MAX_RESERVED_IDS) {
      reserved.remove(reserved.iterator().next());
    }
    return new Done(ErrorCode.NONE);
  }

  /** Checks a JoinGroup request against the limits and the members of other protocols, and passes it to the group, which is created if necessary. */
  void join(JoinGroup request, Consumer<GroupResponse> answer, long now) {
    Group group = groups.find(request.groupId());
    String id = request.member().id();
    boolean isNew = reserved.remove(id) || request.isNew();
    Group.Member ofInstance = group.consumerOf(ClassicMemberIds.instanceOf(id));
    Failed refusal =
        ofInstance != null && !(isNew && ofInstance.requireConsumer().isAway())
            ? ClassicGroup.FENCED
            : ClassicGroupAdmission.refuse(request, group, settings);
    if (refusal == null && group.coordinatorAssigns()) {
      refusal =
          groups.refuseSize(group, 0, 0, request.member().subscription().orElseThrow().topics());
    }
    if (refusal == null) {
      long before = group.classic() == null ? 0 : group.classic().bytesOf(id);
      refusal = groups.reserve(request.member().estimatedBytes() - before);
    }
    if (refusal == null && isNew) {
      refusal = groups.keep(group);
    }
    if (refusal != null) {
      answer.accept(refusal);
      return;
    }
    if (ofInstance != null) {
      // The static member has switched from KIP-848 to the classic protocol, so remove its old
      // membership.
      groups.remove(group, List.of(ofInstance));
    }
    if (isNew) {
      group.attachClassic(of(group));
      group.markActive();
    }
    of(group)
        .join(
            new JoinGroup(group.id, isNew, request.protocolType(), request.member()), answer, now);
  }

  /** Checks the size of the assignments in a SyncGroup request, and passes the request to the group. */
  void sync(SyncGroup request, Consumer<GroupResponse> answer, long now) {
    Failed refusal = ClassicGroupAdmission.refuse(request, settings);
    if (refusal == null) {
      long bytes = request.assignments().values().stream().mapToLong(ByteBuffer::remaining).sum();
      refusal = groups.reserve(bytes - groups.find(request.groupId()).assignmentBytes());
    }
    if (refusal == null) {
      of(groups.find(request.groupId())).sync(request, answer, now);
    } else {
      answer.accept(refusal);
    }
  }

  GroupResponse heartbeat(ClassicHeartbeat request, long now) {
    Failed refusal =
        of(groups.find(request.groupId())).heartbeat(request.memberId(), request.generation(), now);
    return refusal == null ? new Done(ErrorCode.NONE) : refusal;
  }

  /**
   * Removes a member, whichever protocol it uses, because operators send this request for all kinds
   * of members.
   */
  GroupResponse remove(RemoveMember request, long now) {
    Group group = groups.find(request.groupId());
    String id = request.memberId();
    Group.Member member =
        ClassicMemberIds.isInstance(id)
            ? group.consumerOf(ClassicMemberIds.instanceOf(id))
            : group.members.get(id);
    if (member == null || member.isProxy()) {
      return of(group).leave(id, now);
    }
    groups.remove(group, List.of(member));
    return new Done(ErrorCode.NONE);
  }
}
