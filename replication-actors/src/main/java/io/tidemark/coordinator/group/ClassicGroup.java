package io.tidemark.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.GroupState;
import io.tidemark.coordinator.group.GroupRecord.ClassicGroupChanged;
import io.tidemark.protocol.ClassicMembership;
import io.tidemark.protocol.GroupRequest.JoinGroup;
import io.tidemark.protocol.GroupRequest.SyncGroup;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.protocol.GroupResponse.Done;
import io.tidemark.protocol.GroupResponse.Failed;
import io.tidemark.protocol.GroupResponse.Joined;
import io.tidemark.protocol.GroupResponse.Synced;
import io.tidemark.protocol.MemberIds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The members of a group whose leader assigns the work, as in Kafka Connect and Kafka Streams. The
 * coordinator only passes bytes between them.
 *
 * <p>States: empty → preparing (all join) → completing (the leader assigns) → stable. A change of
 * the members leads back to preparing, or to empty.
 *
 * <p>Invariant: a generation is in the log before a member learns of it, and has one assignment.
 */
final class ClassicGroup {
  private static final Failed UNKNOWN =
      new Failed(
          ErrorCode.UNKNOWN_MEMBER_ID, "the group has removed this member; join as a new one");
  private static final Failed FENCED =
      new Failed(
          ErrorCode.FENCED_INSTANCE_ID, "another process has joined with this group.instance.id");

  private final String groupId;
  private final Generation current;
  private final Runnable changed;

  /** The first one is the leader. */
  private final List<ClassicMember> members = new ArrayList<>();

  private GroupState state = GroupState.EMPTY;
  private String protocolType = "";
  private String protocol = "";

  /** Members that have not joined or synced by then are removed. */
  private long rebalanceDeadline;

  /**
   * @param changed writes the group's record; later answers wait for it
   */
  ClassicGroup(String groupId, Generation current, Runnable changed) {
    this.groupId = groupId;
    this.current = current;
    this.changed = changed;
  }

  GroupState state() {
    return state;
  }

  String protocolType() {
    return protocolType;
  }

  String protocol() {
    return protocol;
  }

  List<ClassicMembership.Assigned> members() {
    return members.stream()
        .map(it -> new ClassicMembership.Assigned(it.membership, it.assignment))
        .toList();
  }

  /** The members that remain beside this one when it joins. */
  List<ClassicMembership> othersThan(String memberId) {
    ClassicMember same = find(memberId);
    return members.stream().filter(it -> it != same).map(it -> it.membership).toList();
  }

  /** The member with this ID, or with its instance ID; null for none. */
  private ClassicMember find(String memberId) {
    String instance = MemberIds.instanceOf(memberId);
    return members.stream()
        .filter(
            it ->
                instance == null
                    ? it.id().equals(memberId)
                    : instance.equals(MemberIds.instanceOf(it.id())))
        .findFirst()
        .orElse(null);
  }

  private Failed rejectUnknownMember(String memberId) {
    ClassicMember member = find(memberId);
    if (member == null) {
      return UNKNOWN;
    }
    return member.id().equals(memberId) ? null : FENCED;
  }

  /** Null for a member of the current generation. */
  Failed refuseOutdated(String memberId, int generation) {
    Failed stranger = rejectUnknownMember(memberId);
    if (stranger != null) {
      return stranger;
    }
    if (generation != current.number()) {
      return new Failed(
          ErrorCode.ILLEGAL_GENERATION,
          "group '%s' has generation %d, not %d; join again"
              .formatted(groupId, current.number(), generation));
    }
    return null;
  }

  /** Renews a member's session. Returns null unless it must join again. */
  Failed heartbeat(String memberId, int generation, long now) {
    Failed refusal = refuseOutdated(memberId, generation);
    if (refusal != null) {
      return refusal;
    }
    find(memberId).recordHeartbeat(now);
    return state == GroupState.PREPARING_REBALANCE ? ClassicMember.REJOIN : null;
  }

  void join(JoinGroup request, Consumer<GroupResponse> answer, long now) {
    ClassicMembership joining = request.member();
    Failed stranger = rejectUnknownMember(joining.id());
    if (stranger != null && !request.isNew()) {
      answer.accept(stranger);
      return;
    }
    ClassicMember member = find(joining.id());
    boolean keepsGeneration = member != null && keepsGeneration(member, request);
    if (member == null) {
      member = new ClassicMember(joining, ClassicMember.NO_ASSIGNMENT);
      members.add(member);
    } else if (request.isNew()) {
      member.answer(FENCED, now);
      changed.run();
    }
    member.membership = joining;
    protocolType = request.protocolType();
    if (keepsGeneration) {
      member.recordHeartbeat(now);
      answer.accept(joined(member));
    } else {
      prepareRebalance(now);
      member.await(answer, now);
      completeJoins(now);
    }
  }

  /** True for a restarted static member, and for a member that has only missed its last answer. */
  private boolean keepsGeneration(ClassicMember member, JoinGroup request) {
    if (request.isNew()) {
      return state == GroupState.STABLE && request.member().metadata(protocol).isPresent();
    }
    boolean isAssigned = state == GroupState.STABLE && member != members.get(0);
    return (isAssigned || state == GroupState.COMPLETING_REBALANCE)
        && member.membership.protocols().equals(request.member().protocols());
  }

  private void prepareRebalance(long now) {
    if (state != GroupState.PREPARING_REBALANCE) {
      enter(GroupState.PREPARING_REBALANCE, now);
      members.forEach(it -> it.answer(ClassicMember.REJOIN, now));
    }
  }

  private void enter(GroupState next, long now) {
    state = next;
    int maxRebalanceTimeoutMs =
        members.stream().mapToInt(it -> it.membership.rebalanceTimeoutMs()).max().orElse(0);
    rebalanceDeadline = now + maxRebalanceTimeoutMs * ClassicMember.NANOS_PER_MS;
    changed.run();
  }

  private void completeJoins(long now) {
    if (!members.stream().allMatch(ClassicMember::isWaiting)) {
      return;
    }
    current.advance();
    protocol = ClassicProtocols.vote(members.stream().map(it -> it.membership).toList());
    enter(members.isEmpty() ? GroupState.EMPTY : GroupState.COMPLETING_REBALANCE, now);
    members.forEach(it -> it.answer(joined(it), now));
  }

  private Joined joined(ClassicMember member) {
    boolean leads = member == members.get(0);
    Map<String, ByteBuffer> all = new LinkedHashMap<>();
    if (leads) {
      members.forEach(it -> all.put(it.id(), it.membership.metadata(protocol).orElseThrow()));
    }
    return new Joined(
        ErrorCode.NONE,
        current.number(),
        protocol,
        members.get(0).id(),
        all,
        leads && state == GroupState.STABLE);
  }

  void sync(SyncGroup request, Consumer<GroupResponse> answer, long now) {
    Failed refusal = heartbeat(request.memberId(), request.generation(), now);
    if (refusal != null) {
      answer.accept(refusal);
      return;
    }
    ClassicMember member = find(request.memberId());
    member.await(answer, now);
    if (state == GroupState.COMPLETING_REBALANCE && member == members.get(0)) {
      members.forEach(
          it ->
              it.assignment =
                  request.assignments().getOrDefault(it.id(), ClassicMember.NO_ASSIGNMENT));
      enter(GroupState.STABLE, now);
    }
    if (state == GroupState.STABLE) {
      members.forEach(it -> it.answer(new Synced(ErrorCode.NONE, it.assignment), now));
    }
  }

  /** An operator may name a static member by its instance alone. */
  GroupResponse leave(String memberId, long now) {
    Failed stranger = rejectUnknownMember(memberId);
    if (stranger == UNKNOWN || (stranger == FENCED && MemberIds.isOpaque(memberId))) {
      return stranger;
    }
    remove(List.of(find(memberId)), now);
    return new Done(ErrorCode.NONE);
  }

  void timePassed(long now) {
    boolean isOverdue = state != GroupState.STABLE && rebalanceDeadline <= now;
    List<ClassicMember> gone =
        members.stream().filter(it -> isOverdue ? !it.isWaiting() : it.isSilent(now)).toList();
    if (!gone.isEmpty()) {
      remove(gone, now);
    }
  }

  private void remove(List<ClassicMember> gone, long now) {
    members.removeAll(gone);
    changed.run();
    gone.forEach(it -> it.answer(UNKNOWN, now));
    prepareRebalance(now);
    completeJoins(now);
  }

  ClassicGroupChanged record(int epoch) {
    return new ClassicGroupChanged(
        epoch,
        groupId,
        current.number(),
        protocolType,
        protocol,
        state == GroupState.STABLE,
        members());
  }

  /** Restores a new object from the log. */
  void restore(ClassicGroupChanged record) {
    protocolType = record.protocolType();
    protocol = record.protocol();
    record.members().forEach(it -> members.add(new ClassicMember(it.member(), it.assignment())));
    if (!members.isEmpty()) {
      state = record.stable() ? GroupState.STABLE : GroupState.PREPARING_REBALANCE;
    }
  }

  /** Starts the sessions, and the rebalance that the last coordinator did not finish. */
  void loaded(long now) {
    members.forEach(it -> it.recordHeartbeat(now));
    if (state == GroupState.PREPARING_REBALANCE) {
      enter(state, now);
    }
  }
}
