package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.EncodedStringSize;
import io.tidemark.internal.protocol.group.ClassicMemberIds;
import io.tidemark.internal.protocol.group.ConsumerMembership;
import io.tidemark.internal.protocol.group.GroupRequest.ConsumerHeartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.PatternMatched;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.ConsumerAssigned;
import io.tidemark.internal.protocol.group.GroupResponse.Done;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handles the heartbeats with which Kafka consumers join a group, receive assignments and leave
 * when they use {@code group.protocol=consumer} (KIP-848). The coordinator assigns their partitions
 * in the same way as for Tidemark's own consumers. {@link ConsumerProtocolMember} adds the member
 * epochs that Kafka's protocol requires.
 */
final class ConsumerProtocolHandler {
  private static final List<String> ASSIGNORS = List.of("", Group.UNIFORM, Group.RANGE);

  private final GroupRegistry groups;

  ConsumerProtocolHandler(GroupRegistry groups) {
    this.groups = groups;
  }

  /**
   * Handles a heartbeat, whose member epoch says whether the consumer joins, leaves or stays. A
   * consumer that stays renews its session and gets any new assignment.
   */
  GroupResponse handleHeartbeat(ConsumerHeartbeat request, long nowNanos) {
    ConsumerMembership sender = request.member();
    if (sender.assignor() != null && !ASSIGNORS.contains(sender.assignor())) {
      return new Failed(
          ErrorCode.UNSUPPORTED_ASSIGNOR,
          "group.remote.assignor '%.100s' is unknown; use %s or %s"
              .formatted(sender.assignor(), Group.UNIFORM, Group.RANGE));
    }
    Group group = groups.getOrNew(request.groupId());
    if (request.epoch() == ConsumerHeartbeat.JOIN) {
      return handleJoin(group, request, nowNanos);
    }
    Group.Member member = group.members.get(sender.id());
    if (member == null || member.consumer() == null) {
      return group.findStaticConsumer(sender.instanceId()) == null
          ? OffsetCommitFencing.unknownMemberError(group.id, sender.id())
          : ClassicGroup.FENCED_INSTANCE;
    }
    if (request.epoch() < 0) {
      handleLeave(group, member, request.epoch());
      return new Done(ErrorCode.NONE);
    }
    ConsumerProtocolMember consumer = member.requireConsumer();
    if (!consumer.acceptsEpoch(request.epoch())) {
      return new Failed(
          ErrorCode.FENCED_MEMBER_EPOCH,
          "member '%s' has epoch %s, not %s; drop all partitions and join again"
              .formatted(member.id, consumer.epoch(), request.epoch()));
    }
    member.recordHeartbeat(nowNanos);
    ConsumerMembership next = consumer.membership().updatedWith(sender);
    Failed rejection =
        subscribe(
            group,
            member,
            next,
            next.requirePattern().isEmpty() ? List.of() : consumer.matchedTopics());
    if (rejection != null) {
      return rejection;
    }
    reconcile(group, member, request, nowNanos);
    return heartbeatResponse(member, request);
  }

  /**
   * Adds a consumer to the group. It inherits the partitions of an earlier member with the same
   * member ID or static instance ID.
   */
  private GroupResponse handleJoin(Group group, ConsumerHeartbeat request, long nowNanos) {
    ConsumerMembership joining = request.member().withDefaults();
    Group.Member existing = group.members.get(joining.id());
    Group.Member predecessor =
        existing != null ? existing : group.findStaticConsumer(joining.instanceId());
    Failed rejection =
        validateJoin(request, predecessor, group.findStaticConsumer(joining.instanceId()));
    if (rejection == null) {
      rejection = admit(group, joining, predecessor);
    }
    if (rejection != null) {
      return rejection;
    }
    if (group.classic() != null && !joining.instanceId().isEmpty()) {
      // The static member may have switched from the classic protocol, so remove any old
      // membership.
      group.classic().handleLeave(ClassicMemberIds.ofInstance(joining.instanceId()), nowNanos);
    }
    ConsumerProtocolMember consumer = new ConsumerProtocolMember(joining);
    if (predecessor != null) {
      consumer.inheritMatchedTopics(predecessor.requireConsumer());
    }
    // A consumer that rejoins has stopped reading. It keeps its partitions, but gets a new member
    // epoch.
    Group.Member member;
    if (existing != null && existing.requireConsumer().membership().equals(joining)) {
      // Do not recompute the assignment for a repeated join. When many joins have timed out, that
      // work would make their retries time out too.
      member = existing;
      member.rejoin(consumer, request.sessionTimeoutMs());
      groups.queueWrite(group);
      if (!member.target().containsAll(member.held)) {
        groups.reconcile(group);
      }
    } else {
      member = group.addConsumer(consumer, request.sessionTimeoutMs(), predecessor);
      groups.startGeneration(group);
    }
    member.recordHeartbeat(nowNanos);
    consumer.advanceEpoch(group.nextMemberEpoch(), member.assignment(), nowNanos);
    return heartbeatResponse(member, request);
  }

  /**
   * Checks the group's limits for a consumer that joins, perhaps in place of an earlier member, and
   * reserves the heap. Returns a rejection, or null on success.
   */
  private @Nullable Failed admit(
      Group group, ConsumerMembership joining, Group.@Nullable Member predecessor) {
    if (predecessor == null) {
      return groups.admitMember(
          group, joining.id(), joining.estimatedBytes(), joining.requireTopics());
    }
    int bytes =
        joining.estimatedBytes()
            + EncodedStringSize.of(predecessor.requireConsumer().matchedTopics());
    return groups.admitSubscription(
        group, predecessor.estimatedBytes(), bytes, joining.requireTopics());
  }

  /**
   * Returns a rejection if a joining heartbeat is invalid or its static instance ID is still in
   * use, and otherwise null.
   *
   * @param predecessor the member that the consumer would replace, or null
   * @param instanceOwner the member that has the consumer's static instance ID, or null
   */
  private static @Nullable Failed validateJoin(
      ConsumerHeartbeat request,
      Group.@Nullable Member predecessor,
      Group.@Nullable Member instanceOwner) {
    ConsumerMembership sender = request.member();
    String problem = GroupRequestRules.sessionTimeoutErrorOf(request.sessionTimeoutMs());
    if (sender.id().isEmpty() || (predecessor != null && predecessor.consumer() == null)) {
      problem = "member id '%s' is empty, or another member has it".formatted(sender.id());
    } else if (sender.rebalanceTimeoutMs() < 0) {
      problem = "the first heartbeat of a member must have its rebalance timeout";
    }
    if (problem != null) {
      return new Failed(ErrorCode.INVALID_REQUEST, problem);
    }
    if (instanceOwner == null) {
      return null;
    }
    boolean isReleased =
        instanceOwner == predecessor
            && (instanceOwner.id.equals(sender.id())
                || instanceOwner.requireConsumer().hasLeftTemporarily());
    if (isReleased) {
      return null;
    }
    return new Failed(
        ErrorCode.UNRELEASED_INSTANCE_ID,
        "member '%s' still has group.instance.id '%s'; stop it, or wait until its session ends"
            .formatted(instanceOwner.id, sender.instanceId()));
  }

  /**
   * Removes a member, unless it is a static member that leaves only temporarily and keeps its
   * partitions.
   */
  private void handleLeave(Group group, Group.Member member, int epoch) {
    if (epoch == ConsumerHeartbeat.LEAVE_STATIC
        && !member.requireConsumer().membership().instanceId().isEmpty()) {
      member.requireConsumer().leaveTemporarily();
      groups.queueWrite(group);
      groups.reconcile(group);
    } else {
      groups.removeMembers(group, List.of(member));
    }
  }

  /**
   * Subscribes a consumer to the topics that were found to match its pattern, unless it has left or
   * changed the pattern since.
   */
  GroupResponse handlePatternMatched(PatternMatched request) {
    Group group = groups.getOrNew(request.groupId());
    Group.Member member = group.members.get(request.memberId());
    Failed rejection = null;
    if (member != null
        && member.consumer() != null
        && member.requireConsumer().membership().requirePattern().equals(request.pattern())) {
      rejection = subscribe(group, member, member.requireConsumer().membership(), request.topics());
      if (rejection == null) {
        member.requireConsumer().recordPatternMatch(request.matchedAt());
      } else {
        member.requireConsumer().invalidatePatternMatch();
      }
    }
    return rejection == null ? new Done(ErrorCode.NONE) : rejection;
  }

  /**
   * Updates the member's subscription, and starts a new generation if it has changed. Returns a
   * rejection, or null on success.
   */
  private @Nullable Failed subscribe(
      Group group, Group.Member member, ConsumerMembership next, List<String> matchedTopics) {
    ConsumerProtocolMember consumer = member.requireConsumer();
    if (next.equals(consumer.membership()) && matchedTopics.equals(consumer.matchedTopics())) {
      return null;
    }
    int bytes = next.estimatedBytes() + EncodedStringSize.of(matchedTopics);
    List<String> subscribedTopics =
        Stream.concat(next.requireTopics().stream(), matchedTopics.stream()).toList();
    Failed rejection =
        groups.admitSubscription(group, member.estimatedBytes(), bytes, subscribedTopics);
    if (rejection == null) {
      consumer.subscribe(next, matchedTopics);
      member.subscribe(consumer.topics());
      groups.startGeneration(group);
    }
    return rejection;
  }

  /**
   * Releases the partitions that the consumer has revoked, and gives it a new member epoch if it
   * has revoked any or its assignment has changed.
   */
  private void reconcile(
      Group group, Group.Member member, ConsumerHeartbeat request, long nowNanos) {
    ConsumerProtocolMember consumer = member.requireConsumer();
    boolean revoked =
        request.owned() != null && consumer.removeRevoked(new HashSet<>(request.owned()));
    if (revoked) {
      consumer.updateRevocationDeadline(nowNanos);
      groups.queueWrite(group);
      groups.reconcile(group);
    }
    // A request with the previous epoch means that the last response was lost. Resend that
    // assignment instead of advancing again.
    if (request.epoch() == consumer.epoch()
        && (revoked || !member.assignment().equals(consumer.assigned()))) {
      consumer.advanceEpoch(group.nextMemberEpoch(), member.assignment(), nowNanos);
      groups.queueWrite(group);
    }
  }

  /**
   * Creates the response to a heartbeat, which omits the assignment if the consumer already has it.
   */
  private static GroupResponse heartbeatResponse(Group.Member member, ConsumerHeartbeat request) {
    ConsumerProtocolMember consumer = member.requireConsumer();
    // After an error, a client sends all fields, and expects the whole assignment.
    boolean hasAssignment =
        request.epoch() == consumer.epoch()
            && (request.owned() == null || request.member().rebalanceTimeoutMs() < 0);
    return new ConsumerAssigned(
        ErrorCode.NONE,
        consumer.epoch(),
        hasAssignment ? null : List.copyOf(consumer.assigned()),
        member.isReconciled(),
        consumer.membership().requirePattern(),
        consumer.matchedAtOffset());
  }
}
