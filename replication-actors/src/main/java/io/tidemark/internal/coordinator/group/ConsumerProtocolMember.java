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

  /** The topics that match its regular expression. */
  List<String> matched = List.of();

  /** The offset of the metadata in which they were found; −1 to find them again. */
  long matchedAt = -1;

  private int epoch;

  /** It still has this epoch if the last answer was lost. */
  private int previousEpoch;

  /** The assignment of its epoch. */
  private Set<PartitionId> assigned = new HashSet<>();

  /** The epoch in which it got each partition that it reads or still has to revoke (KIP-1251). */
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
    return Stream.concat(membership.topics().stream(), matched.stream())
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

  /** A static member has stopped. Its partitions wait for it until its session ends. */
  void goAway() {
    epoch = ConsumerHeartbeat.LEAVE_STATIC;
    assigned = new HashSet<>();
    since.clear();
    revokeBy = Long.MAX_VALUE;
  }

  boolean isAway() {
    return epoch == ConsumerHeartbeat.LEAVE_STATIC;
  }

  /** Returns whether it has revoked any partition, given those that it still reads. */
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

  /** Starts the rebalance timeout when it has partitions to revoke. */
  void awaitRevocation(long now) {
    revokeBy =
        since.size() == assigned.size()
            ? Long.MAX_VALUE
            : Math.min(revokeBy, now + membership.rebalanceTimeoutMs() * NANOS_PER_MS);
  }

  boolean isOverdue(long now) {
    return revokeBy <= now;
  }

  /** An older epoch may commit the partitions that the member has had ever since (KIP-1251). */
  boolean mayCommit(int claimed, List<CommittedOffset> offsets) {
    if (isAway() || claimed > epoch) {
      return false;
    }
    return claimed == epoch
        || offsets.stream()
            .allMatch(it -> since.getOrDefault(it.partition(), Integer.MAX_VALUE) <= claimed);
  }
}
