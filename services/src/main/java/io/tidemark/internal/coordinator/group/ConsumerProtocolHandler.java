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
    if (member == null || member.consumer == null) {
      return group.consumerOf(sender.instanceId()) == null
          ? OffsetCommitFencing.unknown(group.id, sender.id())
          : ClassicGroup.FENCED;
    }
    if (request.epoch() < 0) {
      leave(group, member, request.epoch());
      return new Done(ErrorCode.NONE);
    }
    ConsumerProtocolMember consumer = member.consumer;
    if (!consumer.hasEpoch(request.epoch())) {
      return new Failed(
          ErrorCode.FENCED_MEMBER_EPOCH,
          "member '%s' has epoch %s, not %s; drop all partitions and join again"
              .formatted(member.id, consumer.epoch(), request.epoch()));
    }
    member.recordHeartbeat(now);
    ConsumerMembership next = consumer.membership.after(sender);
    Failed refusal =
        subscribe(group, member, next, next.requirePattern().isEmpty() ? List.of() : consumer.matched);
    if (refusal != null) {
      return refusal;
    }
    reconcile(group, member, request, now);
    return assigned(member, request);
  }

  private GroupResponse join(Group group, ConsumerHeartbeat request, long now) {
    ConsumerMembership joining = request.member().joining();
    Group.Member same = group.members.get(joining.id());
    Group.Member before = same != null ? same : group.consumerOf(joining.instanceId());
    Failed refusal = refuse(request, before, group.consumerOf(joining.instanceId()));
    if (refusal == null) {
      refusal =
          before == null
              ? groups.admit(group, joining.id(), joining.estimatedBytes(), joining.requireTopics())
              : groups.refuseSize(
                  group,
                  before.estimatedBytes(),
                  joining.estimatedBytes() + EncodedStringSize.of(before.consumer.matched),
                  joining.requireTopics());
    }
    if (refusal != null) {
      return refusal;
    }
    if (group.classic != null && !joining.instanceId().isEmpty()) {
      // The static member may have switched from the classic protocol, so remove any old
      // membership.
      group.classic.leave(ClassicMemberIds.ofInstance(joining.instanceId()), now);
    }
    ConsumerProtocolMember consumer = new ConsumerProtocolMember(joining);
    if (before != null && before.consumer.membership.requirePattern().equals(joining.pattern())) {
      consumer.matched = before.consumer.matched;
    }
    // A consumer that rejoins has stopped reading. It keeps its partitions, but gets a new member
    // epoch.
    Group.Member member;
    if (same != null && same.consumer.membership.equals(joining)) {
      // Do not recompute the assignment for a repeated join. When many joins have timed out, that
      // work would make their retries time out too.
      member = same;
      member.consumer = consumer;
      member.sessionTimeoutMs = request.sessionTimeoutMs();
      groups.changed(group);
      if (!member.target.containsAll(member.held)) {
        groups.settle(group);
      }
    } else {
      member = group.addConsumer(consumer, request.sessionTimeoutMs(), before);
      groups.newGeneration(group);
    }
    member.recordHeartbeat(now);
    consumer.advance(++group.memberEpoch, member.assignment(), now);
    return assigned(member, request);
  }

  private static Failed refuse(
      ConsumerHeartbeat request, Group.Member before, Group.Member ofInstance) {
    ConsumerMembership sender = request.member();
    String fault = GroupRequestRules.faultOfSession(request.sessionTimeoutMs());
    if (sender.id().isEmpty() || (before != null && before.consumer == null)) {
      fault = "member id '%s' is empty, or another member has it".formatted(sender.id());
    } else if (sender.rebalanceTimeoutMs() < 0) {
      fault = "the first heartbeat of a member must have its rebalance timeout";
    }
    if (fault != null) {
      return new Failed(ErrorCode.INVALID_REQUEST, fault);
    }
    boolean isReleased =
        ofInstance == null
            || (ofInstance == before
                && (before.id.equals(sender.id()) || before.consumer.isAway()));
    return isReleased
        ? null
        : new Failed(
            ErrorCode.UNRELEASED_INSTANCE_ID,
            "member '%s' still has group.instance.id '%s'; stop it, or wait until its session ends"
                .formatted(ofInstance.id, sender.instanceId()));
  }

  private void leave(Group group, Group.Member member, int epoch) {
    if (epoch == ConsumerHeartbeat.LEAVE_STATIC
        && !member.consumer.membership.instanceId().isEmpty()) {
      member.consumer.goAway();
      groups.changed(group);
      groups.settle(group);
    } else {
      groups.remove(group, List.of(member));
    }
  }

  GroupResponse patternMatched(PatternMatched request) {
    Group group = groups.find(request.groupId());
    Group.Member member = group.members.get(request.memberId());
    Failed refusal = null;
    if (member != null
        && member.consumer != null
        && member.consumer.membership.requirePattern().equals(request.pattern())) {
      refusal = subscribe(group, member, member.consumer.membership, request.topics());
      member.consumer.matchedAt = refusal == null ? request.matchedAt() : -1;
    }
    return refusal == null ? new Done(ErrorCode.NONE) : refusal;
  }

  /**
   * Updates the member's subscription, and starts a new generation if it has changed. Returns a
   * rejection, or null on success.
   */
  private Failed subscribe(
      Group group, Group.Member member, ConsumerMembership next, List<String> matched) {
    ConsumerProtocolMember consumer = member.consumer;
    if (next.equals(consumer.membership) && matched.equals(consumer.matched)) {
      return null;
    }
    int bytes = next.estimatedBytes() + EncodedStringSize.of(matched);
    List<String> wanted = Stream.concat(next.requireTopics().stream(), matched.stream()).toList();
    Failed refusal = groups.refuseSize(group, member.estimatedBytes(), bytes, wanted);
    if (refusal == null) {
      consumer.membership = next;
      consumer.matched = matched;
      consumer.matchedAt = -1;
      member.subscribe(consumer.topics());
      groups.newGeneration(group);
    }
    return refusal;
  }

  private void reconcile(Group group, Group.Member member, ConsumerHeartbeat request, long now) {
    ConsumerProtocolMember consumer = member.consumer;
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
      consumer.advance(++group.memberEpoch, member.assignment(), now);
      groups.changed(group);
    }
  }

  private static GroupResponse assigned(Group.Member member, ConsumerHeartbeat request) {
    ConsumerProtocolMember consumer = member.consumer;
    // After an error, a client sends all fields, and expects the whole assignment.
    boolean isKnown =
        request.epoch() == consumer.epoch()
            && (request.owned() == null || request.member().rebalanceTimeoutMs() < 0);
    return new ConsumerAssigned(
        ErrorCode.NONE,
        consumer.epoch(),
        isKnown ? null : List.copyOf(consumer.assigned()),
        member.isSettled(),
        consumer.membership.requirePattern(),
        consumer.matchedAt);
  }
}
