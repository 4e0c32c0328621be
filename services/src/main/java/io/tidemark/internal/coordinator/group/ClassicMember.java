package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.ConsumerProtocol;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The coordinator's state for one member of Kafka's classic group protocol: its subscription,
 * assignment and session deadline, and the JoinGroup or SyncGroup response that it awaits during a
 * rebalance.
 */
final class ClassicMember {
  static final Failed REJOIN =
      new Failed(ErrorCode.REBALANCE_IN_PROGRESS, "the group is rebalancing; join again");
  static final ByteBuffer NO_ASSIGNMENT = ByteBuffer.allocate(0);
  static final long NANOS_PER_MS = 1_000_000;

  ClassicMembership membership;
  ByteBuffer assignment;

  /**
   * Whether the member has sent SyncGroup in the current generation. This is not stored in the log.
   */
  boolean hasSynced = true;

  /** The callback of the member's unanswered JoinGroup or SyncGroup request, or null. */
  private Consumer<GroupResponse> waiting;

  private long deadline;

  ClassicMember(ClassicMembership membership, ByteBuffer assignment) {
    this.membership = membership;
    this.assignment = assignment;
  }

  String id() {
    return membership.id();
  }

  /**
   * Returns whether this static member can keep its assignment after a restart, without a
   * rebalance. A consumer cannot if its topics have changed, or if it was revoking partitions,
   * because only its next join would release them (KIP-429).
   */
  boolean passesAssignmentTo(ClassicMembership successor, String protocolType) {
    if (!membership.acceptsAnyAssignor(protocolType)) {
      return true;
    }
    ConsumerProtocol.Subscription before = membership.subscription().orElseThrow();
    Map<String, List<Integer>> assigned = ConsumerProtocol.assignment(assignment);
    for (var owned : before.owned().entrySet()) {
      var kept = new HashSet<>(assigned.getOrDefault(owned.getKey(), List.of()));
      if (!kept.containsAll(owned.getValue())) {
        return false;
      }
    }
    return successor.subscription().filter(it -> it.topics().equals(before.topics())).isPresent();
  }

  void recordHeartbeat(long now) {
    deadline = now + membership.sessionTimeoutMs() * NANOS_PER_MS;
  }

  /**
   * Returns whether the session has expired. A member that is waiting for a response is exempt,
   * because it sends no heartbeats meanwhile.
   */
  boolean isSilent(long now) {
    return !isWaiting() && deadline <= now;
  }

  boolean isWaiting() {
    return waiting != null;
  }

  void await(Consumer<GroupResponse> answer, long now) {
    answer(REJOIN, now);
    waiting = answer;
  }

  /**
   * Answers the member's pending JoinGroup or SyncGroup request, if any, and then renews its
   * session.
   */
  void answer(GroupResponse response, long now) {
    if (isWaiting()) {
      waiting.accept(response);
      waiting = null;
      recordHeartbeat(now);
    }
  }
}
