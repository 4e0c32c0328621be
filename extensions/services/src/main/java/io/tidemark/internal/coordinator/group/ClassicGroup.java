package io.tidemark.internal.coordinator.group;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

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
import org.jspecify.annotations.Nullable;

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
  private static final Failed UNKNOWN_MEMBER =
      new Failed(
          ErrorCode.UNKNOWN_MEMBER_ID, "the group has removed this member; join as a new one");
  static final Failed FENCED_INSTANCE =
      new Failed(
          ErrorCode.FENCED_INSTANCE_ID, "another process has joined with this group.instance.id");

  /** Gives access to the enclosing group, including its members that use other protocols. */
  interface Context {
    /**
     * Queues a write of the group's record. Subsequent responses are delayed until it is committed.
     */
    void queueWrite();

    /**
     * Returns whether the coordinator must compute the assignments, because some members use
     * another protocol.
     */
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

  /**
   * Whether the coordinator, rather than the group leader, has computed this generation's
   * assignments.
   */
  private boolean assignedByCoordinator;

  private String protocolType = "";
  private String protocol = "";

  /**
   * The deadline of the current rebalance phase. Members that have not joined or synced by then are
   * removed.
   */
  private long rebalanceDeadlineNanos;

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

  /**
   * Returns the member that has this member ID or the same static instance ID, or null if there is
   * none.
   */
  private @Nullable ClassicMember find(String memberId) {
    String stableId = ClassicMemberIds.stablePartOf(memberId);
    return members.stream()
        .filter(it -> ClassicMemberIds.stablePartOf(it.id()).equals(stableId))
        .findFirst()
        .orElse(null);
  }

  /** Returns a member whose ID has already been validated. */
  private ClassicMember requireMember(String memberId) {
    ClassicMember member = find(memberId);
    if (member == null) {
      throw new IllegalStateException("group '%s' has no member '%s'".formatted(groupId, memberId));
    }
    return member;
  }

  /**
   * Returns a rejection if the member is unknown or another process has taken over its static
   * instance ID, and otherwise null.
   */
  private @Nullable Failed validateMember(String memberId) {
    ClassicMember member = find(memberId);
    if (member == null) {
      return UNKNOWN_MEMBER;
    }
    return member.id().equals(memberId) ? null : FENCED_INSTANCE;
  }

  /** Returns a rejection, or null if the member is known and has the current generation. */
  @Nullable Failed validateGeneration(String memberId, int claimedGeneration) {
    Failed unknownMember = validateMember(memberId);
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
  @Nullable Failed handleHeartbeat(String memberId, int claimedGeneration, long nowNanos) {
    Failed rejection = validateGeneration(memberId, claimedGeneration);
    if (rejection != null) {
      return rejection;
    }
    requireMember(memberId).recordHeartbeat(nowNanos);
    return state == GroupState.PREPARING_REBALANCE ? ClassicMember.REJOIN : null;
  }

  /**
   * Adds or updates a member. If that requires a rebalance, the response waits until all members
   * have joined.
   */
  void handleJoin(JoinGroup request, Consumer<GroupResponse> respond, long nowNanos) {
    ClassicMembership joining = request.member();
    Failed unknownMember = validateMember(joining.id());
    if (unknownMember != null && !request.isNew()) {
      respond.accept(unknownMember);
      return;
    }
    ClassicMember member = find(joining.id());
    boolean keepsGeneration = member != null && keepsGeneration(member, request);
    if (member == null) {
      member = new ClassicMember(joining, ClassicMember.NO_ASSIGNMENT);
      members.add(member);
    } else if (request.isNew()) {
      member.respond(FENCED_INSTANCE, nowNanos);
      context.queueWrite();
    }
    member.rejoin(joining);
    protocolType = request.protocolType();
    if (keepsGeneration) {
      member.recordHeartbeat(nowNanos);
      respond.accept(joinResponse(member));
    } else {
      prepareRebalance(nowNanos);
      member.awaitResponse(respond, nowNanos);
      maybeCompleteJoins(nowNanos);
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
          && member.canPassAssignmentTo(request.member(), protocolType);
    }
    boolean isAssigned = state == GroupState.STABLE && !isLeader(member);
    return (isAssigned || state == GroupState.COMPLETING_REBALANCE)
        && member.membership().protocols().equals(request.member().protocols());
  }

  private boolean isLeader(ClassicMember member) {
    return !assignedByCoordinator && member == members.get(0);
  }

  /**
   * Starts a rebalance unless members are already joining one, and tells the members that await a
   * response to join again.
   */
  private void prepareRebalance(long nowNanos) {
    if (state != GroupState.PREPARING_REBALANCE) {
      transitionTo(GroupState.PREPARING_REBALANCE, nowNanos);
      members.forEach(it -> it.respond(ClassicMember.REJOIN, nowNanos));
    }
  }

  /**
   * Changes the group's state, restarts the rebalance timeout, and queues a write of the group's
   * record.
   */
  private void transitionTo(GroupState next, long nowNanos) {
    state = next;
    int maxRebalanceTimeoutMs =
        members.stream().mapToInt(it -> it.membership().rebalanceTimeoutMs()).max().orElse(0);
    rebalanceDeadlineNanos = nowNanos + MILLISECONDS.toNanos(maxRebalanceTimeoutMs);
    context.queueWrite();
  }

  /**
   * Starts the next generation and responds to the JoinGroup requests, if all members have joined.
   */
  private void maybeCompleteJoins(long nowNanos) {
    if (!members.stream().allMatch(ClassicMember::isAwaitingResponse)) {
      return;
    }
    generation++;
    protocol =
        ClassicAssignorSelection.vote(members.stream().map(ClassicMember::membership).toList());
    members.forEach(ClassicMember::startGeneration);
    assignedByCoordinator = context.coordinatorAssigns();
    if (assignedByCoordinator) {
      applyAssignments(context.assign());
    }
    GroupState next = assignedByCoordinator ? GroupState.STABLE : GroupState.COMPLETING_REBALANCE;
    transitionTo(members.isEmpty() ? GroupState.EMPTY : next, nowNanos);
    members.forEach(it -> it.respond(joinResponse(it), nowNanos));
  }

  private void applyAssignments(Map<String, ByteBuffer> assignments) {
    members.forEach(
        member ->
            member.assign(assignments.getOrDefault(member.id(), ClassicMember.NO_ASSIGNMENT)));
  }

  /**
   * Creates a member's JoinGroup response. Only the group leader's response lists the members and
   * their subscriptions.
   */
  private Joined joinResponse(ClassicMember member) {
    boolean isLeader = isLeader(member);
    Map<String, ByteBuffer> all = new LinkedHashMap<>();
    if (isLeader) {
      members.forEach(it -> all.put(it.id(), it.membership().metadata(protocol).orElseThrow()));
    }
    return new Joined(
        ErrorCode.NONE,
        generation,
        protocol,
        assignedByCoordinator ? Joined.NO_LEADER : members.get(0).id(),
        all,
        isLeader && state == GroupState.STABLE);
  }

  /**
   * Responds to a SyncGroup request with the member's assignment, as soon as the group leader or
   * the coordinator has provided it.
   */
  void handleSync(SyncGroup request, Consumer<GroupResponse> respond, long nowNanos) {
    if (state == GroupState.COMPLETING_REBALANCE && context.coordinatorAssigns()) {
      // A member of another protocol has just joined. Rebalance again, because the group leader's
      // assignment does not include that member.
      prepareRebalance(nowNanos);
    }
    Failed rejection = handleHeartbeat(request.memberId(), request.generation(), nowNanos);
    if (rejection != null) {
      respond.accept(rejection);
      return;
    }
    ClassicMember member = requireMember(request.memberId());
    member.awaitResponse(respond, nowNanos);
    member.recordSync();
    if (state == GroupState.COMPLETING_REBALANCE && isLeader(member)) {
      applyAssignments(request.assignments());
      transitionTo(GroupState.STABLE, nowNanos);
    }
    if (state == GroupState.STABLE) {
      members.forEach(it -> it.respond(new Synced(ErrorCode.NONE, it.assignment()), nowNanos));
    }
  }

  /** Removes a member. An operator may identify a static member by its instance ID alone. */
  GroupResponse handleLeave(String memberId, long nowNanos) {
    Failed unknownMember = validateMember(memberId);
    boolean matchesByInstanceId =
        unknownMember == FENCED_INSTANCE && ClassicMemberIds.isInstanceIdOnly(memberId);
    if (unknownMember != null && !matchesByInstanceId) {
      return unknownMember;
    }
    removeAndRebalance(List.of(requireMember(memberId)), nowNanos);
    return new Done(ErrorCode.NONE);
  }

  /**
   * Removes the members whose session or rebalance timeout has elapsed, and starts a rebalance if
   * the assignments are outdated.
   */
  void handleTimePassed(long nowNanos) {
    boolean isOverdue = rebalanceDeadlineNanos <= nowNanos;
    List<ClassicMember> departed =
        members.stream()
            .filter(it -> it.isSessionExpired(nowNanos) || (isOverdue && isAwaited(it)))
            .toList();
    if (!departed.isEmpty()) {
      removeAndRebalance(departed, nowNanos);
    } else if (isAssignmentOutdated()) {
      prepareRebalance(nowNanos);
    }
  }

  /**
   * Returns whether the current rebalance phase is still waiting for this member's JoinGroup or
   * SyncGroup request.
   */
  private boolean isAwaited(ClassicMember member) {
    return state == GroupState.PREPARING_REBALANCE
        ? !member.isAwaitingResponse()
        : !member.hasSynced();
  }

  /**
   * Returns whether the assignments require a rebalance. That waits until all members have synced,
   * because a member would otherwise never learn what to revoke.
   */
  private boolean isAssignmentOutdated() {
    return state == GroupState.STABLE
        && members.stream().allMatch(ClassicMember::hasSynced)
        && (context.coordinatorAssigns() ? context.needsRebalance() : assignedByCoordinator);
  }

  private void removeAndRebalance(List<ClassicMember> departed, long nowNanos) {
    members.removeAll(departed);
    context.queueWrite();
    departed.forEach(it -> it.respond(UNKNOWN_MEMBER, nowNanos));
    prepareRebalance(nowNanos);
    maybeCompleteJoins(nowNanos);
  }

  ClassicState toRecord() {
    return new ClassicState(
        generation,
        protocolType,
        protocol,
        state == GroupState.STABLE,
        assignedByCoordinator,
        members());
  }

  /** Initializes this newly created group from its record in the log. */
  void restore(ClassicState record) {
    generation = record.generation();
    assignedByCoordinator = record.byCoordinator();
    protocolType = record.protocolType();
    protocol = record.protocol();
    record.members().forEach(it -> members.add(new ClassicMember(it.member(), it.assignment())));
    if (!members.isEmpty()) {
      state = record.stable() ? GroupState.STABLE : GroupState.PREPARING_REBALANCE;
    }
  }

  /**
   * Starts the members' sessions after a failover, and restarts a rebalance that the previous
   * coordinator did not finish.
   */
  void resumeAfterLoad(long nowNanos) {
    members.forEach(it -> it.recordHeartbeat(nowNanos));
    if (state == GroupState.PREPARING_REBALANCE) {
      transitionTo(state, nowNanos);
    }
  }
}
