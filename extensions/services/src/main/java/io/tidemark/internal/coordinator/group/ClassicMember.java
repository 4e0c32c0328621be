package io.tidemark.internal.coordinator.group;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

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
import org.jspecify.annotations.Nullable;

/**
 * The coordinator's state for one member of Kafka's classic group protocol: its subscription,
 * assignment and session deadline, and the JoinGroup or SyncGroup response that it awaits during a
 * rebalance.
 */
final class ClassicMember {
  static final Failed REJOIN =
      new Failed(ErrorCode.REBALANCE_IN_PROGRESS, "the group is rebalancing; join again");
  static final ByteBuffer NO_ASSIGNMENT = ByteBuffer.allocate(0);

  private ClassicMembership membership;
  private ByteBuffer assignment;

  /**
   * Whether the member has sent SyncGroup in the current generation. This is not stored in the log.
   */
  private boolean hasSynced = true;

  /** The callback of the member's unanswered JoinGroup or SyncGroup request, or null. */
  private @Nullable Consumer<GroupResponse> pendingCallback;

  private long sessionDeadlineNanos;

  ClassicMember(ClassicMembership membership, ByteBuffer assignment) {
    this.membership = membership;
    this.assignment = assignment;
  }

  String id() {
    return membership.id();
  }

  ClassicMembership membership() {
    return membership;
  }

  ByteBuffer assignment() {
    return assignment;
  }

  boolean hasSynced() {
    return hasSynced;
  }

  /** Adopts the member ID, timeouts and subscription of a new JoinGroup request. */
  void rejoin(ClassicMembership newMembership) {
    membership = newMembership;
  }

  /** Records that a generation has begun, for which the member has yet to send SyncGroup. */
  void startGeneration() {
    hasSynced = false;
  }

  void recordSync() {
    hasSynced = true;
  }

  void assign(ByteBuffer newAssignment) {
    assignment = newAssignment;
  }

  /**
   * Returns whether this static member can keep its assignment after a restart, without a
   * rebalance. A consumer cannot if its topics have changed, or if it was revoking partitions,
   * because only its next join would release them (KIP-429).
   */
  boolean canPassAssignmentTo(ClassicMembership successor, String protocolType) {
    if (!membership.acceptsAnyAssignor(protocolType)) {
      return true;
    }
    ConsumerProtocol.Subscription before = membership.subscription().orElseThrow();
    Map<String, List<Integer>> assigned = ConsumerProtocol.decodeAssignment(assignment);
    for (var owned : before.owned().entrySet()) {
      var kept = new HashSet<>(assigned.getOrDefault(owned.getKey(), List.of()));
      if (!kept.containsAll(owned.getValue())) {
        return false;
      }
    }
    return successor.subscription().filter(it -> it.topics().equals(before.topics())).isPresent();
  }

  void recordHeartbeat(long nowNanos) {
    sessionDeadlineNanos = nowNanos + MILLISECONDS.toNanos(membership.sessionTimeoutMs());
  }

  /**
   * Returns whether the session has expired. A member that is waiting for a response is exempt,
   * because it sends no heartbeats meanwhile.
   */
  boolean isSessionExpired(long nowNanos) {
    return !isAwaitingResponse() && sessionDeadlineNanos <= nowNanos;
  }

  boolean isAwaitingResponse() {
    return pendingCallback != null;
  }

  /**
   * Keeps the callback of a JoinGroup or SyncGroup request for a later response. An earlier pending
   * request is told to rejoin.
   */
  void awaitResponse(Consumer<GroupResponse> callback, long nowNanos) {
    respond(REJOIN, nowNanos);
    pendingCallback = callback;
  }

  /**
   * Responds to the member's pending JoinGroup or SyncGroup request, if any, and then renews its
   * session.
   */
  void respond(GroupResponse response, long nowNanos) {
    if (pendingCallback != null) {
      pendingCallback.accept(response);
      pendingCallback = null;
      recordHeartbeat(nowNanos);
    }
  }
}
