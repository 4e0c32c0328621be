package io.tidemark.internal.coordinator.group;

import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.protocol.EncodedStringSize;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.ConsumerMembership;
import io.tidemark.internal.protocol.group.GroupRequest.ConsumerHeartbeat;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Tracks the member epoch and partitions of one Kafka consumer that uses {@code
 * group.protocol=consumer} (KIP-848), so that the coordinator can reject offset commits that are
 * based on an outdated assignment.
 *
 * <p>Invariant: the member epoch increases whenever the consumer gets a new assignment or revokes a
 * partition. The epoch in an offset commit therefore identifies the assignment under which the
 * records were read.
 */
final class ConsumerProtocolMember {
  private static final long NANOS_PER_MS = 1_000_000;

  ConsumerMembership membership;

  /** The topics that match the consumer's subscription pattern. */
  List<String> matched = List.of();

  /** The metadata offset at which the pattern was last matched; −1 if it must be matched again. */
  long matchedAt = -1;

  private int epoch;

  /**
   * The member epoch before the current one. The consumer still sends it if the last response was
   * lost.
   */
  private int previousEpoch;

  /** The partitions assigned in the current member epoch. */
  private Set<PartitionId> assigned = new HashSet<>();

  /**
   * For each partition that the consumer reads or has yet to revoke, the member epoch in which it
   * was assigned (KIP-1251).
   */
  private final Map<PartitionId, Integer> since = new HashMap<>();

  private long revokeBy = Long.MAX_VALUE;

  ConsumerProtocolMember(ConsumerMembership membership) {
    this.membership = membership;
  }

  ConsumerProtocolMember(GroupRecord.ConsumerState stored, List<PartitionId> held) {
    this(stored.member());
    matched = stored.matched();
    epoch = stored.epoch();
    previousEpoch = stored.previousEpoch();
    for (int i = 0; i < held.size(); i++) {
      int first = stored.since().get(i);
      if (first != 0) {
        since.put(held.get(i), Math.abs(first));
      }
      if (first > 0) {
        assigned.add(held.get(i));
      }
    }
  }

  GroupRecord.ConsumerState record(List<PartitionId> held) {
    List<Integer> firstEpochs =
        held.stream()
            .map(it -> since.getOrDefault(it, 0) * (assigned.contains(it) ? 1 : -1))
            .toList();
    return new GroupRecord.ConsumerState(membership, matched, epoch, previousEpoch, firstEpochs);
  }

  List<String> topics() {
    return Stream.concat(membership.requireTopics().stream(), matched.stream())
        .distinct()
        .sorted()
        .toList();
  }

  int estimatedBytes() {
    return membership.estimatedBytes() + EncodedStringSize.of(matched);
  }

  int epoch() {
    return epoch;
  }

  Set<PartitionId> assigned() {
    return assigned;
  }

  boolean mayRead(PartitionId partition) {
    return since.containsKey(partition);
  }

  boolean hasEpoch(int claimed) {
    return !isAway() && (claimed == epoch || claimed == previousEpoch);
  }

  /**
   * Records that a static member has left temporarily. The group reserves its partitions until its
   * session expires.
   */
  void goAway() {
    epoch = ConsumerHeartbeat.LEAVE_STATIC;
    assigned = new HashSet<>();
    since.clear();
    revokeBy = Long.MAX_VALUE;
  }

  boolean isAway() {
    return epoch == ConsumerHeartbeat.LEAVE_STATIC;
  }

  /**
   * Forgets the unassigned partitions that the consumer no longer reports as owned, and returns
   * whether there were any.
   */
  boolean revoked(Set<PartitionId> owned) {
    return since.keySet().removeIf(it -> !assigned.contains(it) && !owned.contains(it));
  }

  void advance(int newEpoch, Set<PartitionId> assignment, long now) {
    previousEpoch = epoch;
    epoch = newEpoch;
    assigned = new HashSet<>(assignment);
    assigned.forEach(it -> since.putIfAbsent(it, newEpoch));
    awaitRevocation(now);
  }

  /**
   * Starts the rebalance timeout if the consumer has partitions to revoke, and otherwise cancels
   * it.
   */
  void awaitRevocation(long now) {
    revokeBy =
        since.size() == assigned.size()
            ? Long.MAX_VALUE
            : Math.min(revokeBy, now + membership.rebalanceTimeoutMs() * NANOS_PER_MS);
  }

  boolean isOverdue(long now) {
    return revokeBy <= now;
  }

  /**
   * Returns whether offsets may be committed with this member epoch. An older epoch is accepted for
   * partitions that the member has owned continuously since that epoch (KIP-1251).
   */
  boolean mayCommit(int claimed, List<CommittedOffset> offsets) {
    if (isAway() || claimed > epoch) {
      return false;
    }
    return claimed == epoch
        || offsets.stream()
            .allMatch(it -> since.getOrDefault(it.partition(), Integer.MAX_VALUE) <= claimed);
  }
}
