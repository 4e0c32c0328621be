package io.tidemark.internal.coordinator.group;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.GroupState;
import io.tidemark.internal.coordinator.group.record.GroupRecord.ClassicState;
import io.tidemark.internal.protocol.group.ClassicMemberIds;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.GroupRequest.JoinGroup;
import io.tidemark.internal.protocol.group.GroupRequest.SyncGroup;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Done;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import io.tidemark.internal.protocol.group.GroupResponse.Joined;
import io.tidemark.internal.protocol.group.GroupResponse.Synced;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Runs the rebalances for those members of one group that use Kafka's classic (JoinGroup and
 * SyncGroup) protocol, such as consumers, Kafka Connect and Kafka Streams.
 *
 * <p>When the membership changes, all members must join again (PREPARING_REBALANCE). One of them,
 * the group leader, then computes the assignments (COMPLETING_REBALANCE), which the coordinator
 * distributes as opaque bytes (STABLE). If the group also has members that use Tidemark's native
 * client or Kafka's newer protocol (KIP-848), the group leader does not know about those members,
 * so the coordinator computes the assignments instead.
 *
 * <p>Invariant: each generation (the numbered result of one rebalance) is stored in the
 * coordinator's log before a member learns of it, and has only one assignment.
 */
final class ClassicGroup {
  private static final Failed UNKNOWN =
      new Failed(
          ErrorCode.UNKNOWN_MEMBER_ID, "the group has removed this member; join as a new one");
  static final Failed FENCED =
      new Failed(
          ErrorCode.FENCED_INSTANCE_ID, "another process has joined with this group.instance.id");

  /** Gives access to the enclosing group, including its members that use other protocols. */
  interface Context {
    /**
     * Queues a write of the group's record. Subsequent responses are delayed until it is committed.
     */
    void changed();

    /** Returns whether the coordinator must compute the assignments, because some members use another protocol. */
    boolean coordinatorAssigns();

    /** Computes the coordinator's assignments by member ID, after all members have joined. */
    Map<String, ByteBuffer> assign();

    /** Returns whether the coordinator's assignments differ from those of this generation. */
    boolean needsRebalance();
  }

  private final String groupId;
  private final Context context;

  /** The members in the order in which they joined. The first is the group leader. */
  private final List<ClassicMember> members = new ArrayList<>();

  private GroupState state = GroupState.EMPTY;
  private int generation;
  /** Whether the coordinator, rather than the group leader, has computed this generation's assignments. */
  private boolean byCoordinator;
  private String protocolType = "";
  private String protocol = "";

  /**
   * The deadline of the current rebalance phase. Members that have not joined or synced by then are
   * removed.
   */
  private long rebalanceDeadline;

  ClassicGroup(String groupId, Context context) {
    this.groupId = groupId;
    this.context = context;
  }

  int size() {
    return members.size();
  }

  int membershipBytes() {
    return members.stream().mapToInt(it -> it.membership().estimatedBytes()).sum();
  }

  /** Returns the estimated size of a member's subscription, or 0 if the member is unknown. */
  int bytesOf(String memberId) {
    ClassicMember member = find(memberId);
    return member == null ? 0 : member.membership().estimatedBytes();
  }

  long assignmentBytes() {
    return members.stream().mapToLong(it -> it.assignment().remaining()).sum();
  }

  /** Returns whether all members can use assignments that the coordinator has computed. */
  boolean acceptsAnyAssignor() {
    return members.stream().allMatch(it -> it.membership().acceptsAnyAssignor(protocolType));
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
        .map(it -> new ClassicMembership.Assigned(it.membership(), it.assignment()))
        .toList();
  }

  /** Returns all members except the one with this member ID or the same static instance ID. */
  List<ClassicMembership> othersThan(String memberId) {
    ClassicMember same = find(memberId);
    return members.stream().filter(it -> it != same).map(ClassicMember::membership).toList();
  }

  /** Returns the member that has this member ID or the same static instance ID, or null if there is none. */
  private @Nullable ClassicMember find(String memberId) {
    String lasting = ClassicMemberIds.lasting(memberId);
    return members.stream()
        .filter(it -> ClassicMemberIds.lasting(it.id()).equals(lasting))
        .findFirst()
        .orElse(null);
  }

  /** Returns a member whose ID has already been validated. */
private ClassicMember requireMember(String memberId) {
ClassicMember member = find(memberId);
if (member == null) { throw new IllegalStateException("group '%s' has no member '%s'".formatted(groupId, memberId)); }
return member; }

/** Returns a rejection if the member is unknown or another process has taken over its static instance ID, and otherwise null. */
private @Nullable Failed rejectUnknownMember(String memberId) {
    ClassicMember member = find(memberId);
    if (member == null) {
      return UNKNOWN;
    }
    return member.id().equals(memberId) ? null : FENCED;
  }

  /** Returns a rejection, or null if the member is known and has the current generation. */
  @Nullable Failed refuseOutdated(String memberId, int claimedGeneration) {
    Failed unknownMember = rejectUnknownMember(memberId);
    if (unknownMember != null) {
      return unknownMember;
    }
    if (claimedGeneration != generation) {
      return new Failed(
          ErrorCode.ILLEGAL_GENERATION,
          "group '%s' has generation %s, not %s; join again"
              .formatted(groupId, generation, claimedGeneration));
    }
    return null;
  }

  /**
   * Renews a member's session. Returns an error if the member is outdated or must rejoin, and
   * otherwise null.
   */
  @Nullable Failed heartbeat(String memberId, int claimedGeneration, long now) {
    Failed refusal = refuseOutdated(memberId, claimedGeneration);
    if (refusal != null) {
      return refusal;
    }
    requireMember(memberId).recordHeartbeat(now);
    return state == GroupState.PREPARING_REBALANCE ? ClassicMember.REJOIN : null;
  }

  /** Adds or updates a member. If that requires a rebalance, the response waits until all members have joined. */
  void join(JoinGroup request, Consumer<GroupResponse> answer, long now) {
    ClassicMembership joining = request.member();
    Failed unknownMember = rejectUnknownMember(joining.id());
    if (unknownMember != null && !request.isNew()) {
      answer.accept(unknownMember);
      return;
    }
    ClassicMember member = find(joining.id());
    boolean keepsGeneration = member != null && keepsGeneration(member, request);
    if (member == null) {
      member = new ClassicMember(joining, ClassicMember.NO_ASSIGNMENT);
      members.add(member);
    } else if (request.isNew()) {
      member.answer(FENCED, now);
      context.changed();
    }
    member.rejoin(joining);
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

  /**
   * Returns whether a join can be answered without a rebalance. That is possible for a restarted
   * static member, and for a member that has merely missed its last response.
   */
  private boolean keepsGeneration(ClassicMember member, JoinGroup request) {
    if (request.isNew()) {
      return state == GroupState.STABLE
          && request.member().metadata(protocol).isPresent()
          && member.passesAssignmentTo(request.member(), protocolType);
    }
    boolean isAssigned = state == GroupState.STABLE && !leads(member);
    return (isAssigned || state == GroupState.COMPLETING_REBALANCE)
        && member.membership().protocols().equals(request.member().protocols());
  }

  private boolean leads(ClassicMember member) {
    return !byCoordinator && member == members.get(0);
  }

  /** Starts a rebalance unless members are already joining one, and tells the members that await a response to join again. */
  private void prepareRebalance(long now) {
    if (state != GroupState.PREPARING_REBALANCE) {
      enter(GroupState.PREPARING_REBALANCE, now);
      members.forEach(it -> it.answer(ClassicMember.REJOIN, now));
    }
  }

  /** Changes the group's state, restarts the rebalance timeout, and queues a write of the group's record. */
  private void enter(GroupState next, long now) {
    state = next;
    int maxRebalanceTimeoutMs =
        members.stream().mapToInt(it -> it.membership().rebalanceTimeoutMs()).max().orElse(0);
    rebalanceDeadline = now + MILLISECONDS.toNanos(maxRebalanceTimeoutMs);
    context.changed();
  }

  /** Starts the next generation and responds to the JoinGroup requests, if all members have joined. */
  private void completeJoins(long now) {
    if (!members.stream().allMatch(ClassicMember::isWaiting)) {
      return;
    }
    generation++;
    protocol = ClassicAssignorSelection.vote(members.stream().map(ClassicMember::membership).toList());
    members.forEach(ClassicMember::startGeneration);
    byCoordinator = context.coordinatorAssigns();
    if (byCoordinator) {
      assign(context.assign());
    }
    GroupState next = byCoordinator ? GroupState.STABLE : GroupState.COMPLETING_REBALANCE;
    enter(members.isEmpty() ? GroupState.EMPTY : next, now);
    members.forEach(it -> it.answer(joined(it), now));
  }

  private void assign(Map<String, ByteBuffer> assignments) {
    members.forEach(
        member ->
            member.assign(assignments.getOrDefault(member.id(), ClassicMember.NO_ASSIGNMENT)));
  }

  /** Creates a member's JoinGroup response. Only the group leader's response lists the members and their subscriptions. */
  private Joined joined(ClassicMember member) {
    boolean leads = leads(member);
    Map<String, ByteBuffer> all = new LinkedHashMap<>();
    if (leads) {
      members.forEach(it -> all.put(it.id(), it.membership().metadata(protocol).orElseThrow()));
    }
    return new Joined(
        ErrorCode.NONE,
        generation,
        protocol,
        byCoordinator ? Joined.NO_LEADER : members.get(0).id(),
        all,
        leads && state == GroupState.STABLE);
  }

  /** Responds to a SyncGroup request with the member's assignment, as soon as the group leader or the coordinator has provided it. */
  void sync(SyncGroup request, Consumer<GroupResponse> answer, long now) {
    if (state == GroupState.COMPLETING_REBALANCE && context.coordinatorAssigns()) {
      // A member of another protocol has just joined. Rebalance again, because the group leader's
      // assignment does not include that member.
      prepareRebalance(now);
    }
    Failed refusal = heartbeat(request.memberId(), request.generation(), now);
    if (refusal != null) {
      answer.accept(refusal);
      return;
    }
    ClassicMember member = requireMember(request.memberId());
    member.await(answer, now);
    member.recordSync();
    if (state == GroupState.COMPLETING_REBALANCE && leads(member)) {
      assign(request.assignments());
      enter(GroupState.STABLE, now);
    }
    if (state == GroupState.STABLE) {
      members.forEach(it -> it.answer(new Synced(ErrorCode.NONE, it.assignment()), now));
    }
  }

  /** Removes a member. An operator may identify a static member by its instance ID alone. */
  GroupResponse leave(String memberId, long now) {
    Failed unknownMember = rejectUnknownMember(memberId);
    boolean matchesByInstanceId = unknownMember == FENCED && ClassicMemberIds.isInstance(memberId);
if (unknownMember != null && !matchesByInstanceId) {
      return unknownMember;
    }
    remove(List.of(requireMember(memberId)), now);
    return new Done(ErrorCode.NONE);
  }

  /** Removes the members whose session or rebalance timeout has elapsed, and starts a rebalance if the assignments are outdated. */
  void timePassed(long now) {
    boolean isOverdue = rebalanceDeadline <= now;
    List<ClassicMember> gone =
        members.stream().filter(it -> it.isSilent(now) || (isOverdue && isAwaited(it))).toList();
    if (!gone.isEmpty()) {
      remove(gone, now);
    } else if (isAssignmentOutdated()) {
      prepareRebalance(now);
    }
  }

  /** Returns whether the current rebalance phase is still waiting for this member's JoinGroup or SyncGroup request. */
  private boolean isAwaited(ClassicMember member) {
    return state == GroupState.PREPARING_REBALANCE ? !member.isWaiting() : !member.hasSynced();
  }

  /**
   * Returns whether the assignments require a rebalance. That waits until all members have synced,
   * because a member would otherwise never learn what to revoke.
   */
  private boolean isAssignmentOutdated() {
    return state == GroupState.STABLE
        && members.stream().allMatch(ClassicMember::hasSynced)
        && (context.coordinatorAssigns() ? context.needsRebalance() : byCoordinator);
  }

  private void remove(List<ClassicMember> gone, long now) {
    members.removeAll(gone);
    context.changed();
    gone.forEach(it -> it.answer(UNKNOWN, now));
    prepareRebalance(now);
    completeJoins(now);
  }

  ClassicState record() {
    return new ClassicState(
        generation, protocolType, protocol, state == GroupState.STABLE, byCoordinator, members());
  }

  /** Initializes this newly created group from its record in the log. */
  void restore(ClassicState record) {
    generation = record.generation();
    byCoordinator = record.byCoordinator();
    protocolType = record.protocolType();
    protocol = record.protocol();
    record.members().forEach(it -> members.add(new ClassicMember(it.member(), it.assignment())));
    if (!members.isEmpty()) {
      state = record.stable() ? GroupState.STABLE : GroupState.PREPARING_REBALANCE;
    }
  }

  /** Starts the members' sessions after a failover, and restarts a rebalance that the previous coordinator did not finish. */
  void loaded(long now) {
    members.forEach(it -> it.recordHeartbeat(now));
    if (state == GroupState.PREPARING_REBALANCE) {
      enter(state, now);
    }
  }
}
