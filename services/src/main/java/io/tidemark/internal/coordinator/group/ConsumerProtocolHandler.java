package io.tidemark.internal.coordinator.group;

import org.jspecify.annotations.Nullable;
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

  /** Handles a heartbeat, whose member epoch says whether the consumer joins, leaves or stays. A consumer that stays renews its session and gets any new assignment. */
  GroupResponse heartbeat(ConsumerHeartbeat request, long now) {
    ConsumerMembership sender = request.member();
    if (sender.assignor() != null && !ASSIGNORS.contains(sender.assignor())) {
      return new Failed(
          ErrorCode.UNSUPPORTED_ASSIGNOR,
          "group.remote.assignor '%.100s' is unknown; use %s or %s"
              .formatted(sender.assignor(), Group.UNIFORM, Group.RANGE));
    }
    Group group = groups.find(request.groupId());
    if (request.epoch() == ConsumerHeartbeat.JOIN) {
      return join(group, request, now);
    }
    Group.Member member = group.members.get(sender.id());
    if (member == null || member.consumer() == null) {
      return group.consumerOf(sender.instanceId()) == null
          ? OffsetCommitFencing.unknown(group.id, sender.id())
          : ClassicGroup.FENCED;
    }
    if (request.epoch() < 0) {
      leave(group, member, request.epoch());
      return new Done(ErrorCode.NONE);
    }
    ConsumerProtocolMember consumer = member.requireConsumer();
    if (!consumer.hasEpoch(request.epoch())) {
      return new Failed(
          ErrorCode.FENCED_MEMBER_EPOCH,
          "member '%s' has epoch %s, not %s; drop all partitions and join again"
              .formatted(member.id, consumer.epoch(), request.epoch()));
    }
    member.recordHeartbeat(now);
    ConsumerMembership next = consumer.membership().after(sender);
    Failed refusal =
        subscribe(group, member, next, next.requirePattern().isEmpty() ? List.of() : consumer.matchedTopics());
    if (refusal != null) {
      return refusal;
    }
    reconcile(group, member, request, now);
    return assigned(member, request);
  }

  /** Adds a consumer to the group. It inherits the partitions of an earlier member with the same member ID or static instance ID. */
  private GroupResponse join(Group group, ConsumerHeartbeat request, long now) {
    ConsumerMembership joining = request.member().joining();
    Group.Member same = group.members.get(joining.id());
    Group.Member before = same != null ? same : group.consumerOf(joining.instanceId());
    Failed refusal = refuse(request, before, group.consumerOf(joining.instanceId()));
    if (refusal == null) {
      refusal = admit(group, joining, before); }
    if (refusal != null) {
      return refusal;
    }
    if (group.classic() != null && !joining.instanceId().isEmpty()) {
      // The static member may have switched from the classic protocol, so remove any old
      // membership.
      group.classic().leave(ClassicMemberIds.ofInstance(joining.instanceId()), now);
    }
    ConsumerProtocolMember consumer = new ConsumerProtocolMember(joining);
if (before != null) { consumer.inheritMatchedTopics(before.requireConsumer()); }
    // A consumer that rejoins has stopped reading. It keeps its partitions, but gets a new member
    // epoch.
    Group.Member member;
    if (same != null && same.requireConsumer().membership().equals(joining)) {
      // Do not recompute the assignment for a repeated join. When many joins have timed out, that
      // work would make their retries time out too.
      member = same;
      member.rejoin(consumer, request.sessionTimeoutMs());
      groups.changed(group);
      if (!member.target().containsAll(member.held)) {
        groups.settle(group);
      }
    } else {
      member = group.addConsumer(consumer, request.sessionTimeoutMs(), before);
      groups.newGeneration(group);
    }
    member.recordHeartbeat(now);
    consumer.advance(group.nextMemberEpoch(), member.assignment(), now);
    return assigned(member, request);
  }

  /** Checks the group's limits for a consumer that joins, perhaps in place of an earlier member, and reserves the heap. Returns a rejection, or null on success. */
private @Nullable Failed admit(Group group, ConsumerMembership joining, Group.@Nullable Member before) {
if (before == null) { return groups.admit(group, joining.id(), joining.estimatedBytes(), joining.requireTopics()); }
int bytes = joining.estimatedBytes() + EncodedStringSize.of(before.requireConsumer().matchedTopics());
return groups.refuseSize(group, before.estimatedBytes(), bytes, joining.requireTopics()); }

/**
 * Returns a rejection if a joining heartbeat is invalid or its static instance ID is still in use, and otherwise null.
 *
 * @param before the member that the consumer would replace, or null
 * @param ofInstance the member that has the consumer's static instance ID, or null
 */
private static @Nullable Failed refuse(ConsumerHeartbeat request, Group.@Nullable Member before, Group.@Nullable Member ofInstance) {
    ConsumerMembership sender = request.member();
    String fault = GroupRequestRules.faultOfSession(request.sessionTimeoutMs());
    if (sender.id().isEmpty() || (before != null && before.consumer() == null)) {
      fault = "member id '%s' is empty, or another member has it".formatted(sender.id());
    } else if (sender.rebalanceTimeoutMs() < 0) {
      fault = "the first heartbeat of a member must have its rebalance timeout";
    }
    if (fault != null) {
      return new Failed(ErrorCode.INVALID_REQUEST, fault);
    }
    if (ofInstance == null) { return null; }
boolean isReleased = ofInstance == before && (ofInstance.id.equals(sender.id()) || ofInstance.requireConsumer().isAway());
if (isReleased) { return null; }
return new Failed(
            ErrorCode.UNRELEASED_INSTANCE_ID,
            "member '%s' still has group.instance.id '%s'; stop it, or wait until its session ends"
                .formatted(ofInstance.id, sender.instanceId()));
  }

  /** Removes a member, unless it is a static member that leaves only temporarily and keeps its partitions. */
  private void leave(Group group, Group.Member member, int epoch) {
    if (epoch == ConsumerHeartbeat.LEAVE_STATIC
        && !member.requireConsumer().membership().instanceId().isEmpty()) {
      member.requireConsumer().goAway();
      groups.changed(group);
      groups.settle(group);
    } else {
      groups.remove(group, List.of(member));
    }
  }

  /** Subscribes a consumer to the topics that were found to match its pattern, unless it has left or changed the pattern since. */
  GroupResponse patternMatched(PatternMatched request) {
    Group group = groups.find(request.groupId());
    Group.Member member = group.members.get(request.memberId());
    Failed refusal = null;
    if (member != null
        && member.consumer() != null
        && member.requireConsumer().membership().requirePattern().equals(request.pattern())) {
      refusal = subscribe(group, member, member.requireConsumer().membership(), request.topics());
      if (refusal == null) { member.requireConsumer().recordPatternMatch(request.matchedAt()); } else { member.requireConsumer().invalidatePatternMatch(); }
    }
    return refusal == null ? new Done(ErrorCode.NONE) : refusal;
  }

  /**
   * Updates the member's subscription, and starts a new generation if it has changed. Returns a
   * rejection, or null on success.
   */
  private @Nullable Failed subscribe(
      Group group, Group.Member member, ConsumerMembership next, List<String> matched) {
    ConsumerProtocolMember consumer = member.requireConsumer();
    if (next.equals(consumer.membership()) && matched.equals(consumer.matchedTopics())) {
      return null;
    }
    int bytes = next.estimatedBytes() + EncodedStringSize.of(matched);
    List<String> wanted = Stream.concat(next.requireTopics().stream(), matched.stream()).toList();
    Failed refusal = groups.refuseSize(group, member.estimatedBytes(), bytes, wanted);
    if (refusal == null) {
      consumer.subscribe(next, matched);
      member.subscribe(consumer.topics());
      groups.newGeneration(group);
    }
    return refusal;
  }

  /** Releases the partitions that the consumer has revoked, and gives it a new member epoch if it has revoked any or its assignment has changed. */
  private void reconcile(Group group, Group.Member member, ConsumerHeartbeat request, long now) {
    ConsumerProtocolMember consumer = member.requireConsumer();
    boolean revoked = request.owned() != null && consumer.revoked(new HashSet<>(request.owned()));
    if (revoked) {
      consumer.awaitRevocation(now);
      groups.changed(group);
      groups.settle(group);
    }
    // A request with the previous epoch means that the last response was lost. Resend that
    // assignment instead of advancing again.
    if (request.epoch() == consumer.epoch()
        && (revoked || !member.assignment().equals(consumer.assigned()))) {
      consumer.advance(group.nextMemberEpoch(), member.assignment(), now);
      groups.changed(group);
    }
  }

  /** Creates the response to a heartbeat, which omits the assignment if the consumer already has it. */
  private static GroupResponse assigned(Group.Member member, ConsumerHeartbeat request) {
    ConsumerProtocolMember consumer = member.requireConsumer();
    // After an error, a client sends all fields, and expects the whole assignment.
    boolean isKnown =
        request.epoch() == consumer.epoch()
            && (request.owned() == null || request.member().rebalanceTimeoutMs() < 0);
    return new ConsumerAssigned(
        ErrorCode.NONE,
        consumer.epoch(),
        isKnown ? null : List.copyOf(consumer.assigned()),
        member.isSettled(),
        consumer.membership().requirePattern(),
        consumer.matchedAtOffset());
  }
}
