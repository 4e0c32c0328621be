package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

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

  private ConsumerMembership membership;

  /** The topics that match the consumer's subscription pattern. */
  private List<String> matchedTopics = List.of();

  /** The metadata offset at which the pattern was last matched; −1 if it must be matched again. */
  private long matchedAtOffset = -1;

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
  private final Map<PartitionId, Integer> assignmentEpochs = new HashMap<>();

  private long revocationDeadlineNanos = NEVER;

  ConsumerProtocolMember(ConsumerMembership membership) {
    this.membership = membership;
  }

  ConsumerProtocolMember(GroupRecord.ConsumerState stored, List<PartitionId> held) {
    this(stored.member());
    matchedTopics = stored.matched();
    epoch = stored.epoch();
    previousEpoch = stored.previousEpoch();
    for (int i = 0; i < held.size(); i++) {
      int assignmentEpoch = stored.since().get(i);
      if (assignmentEpoch != 0) {
        assignmentEpochs.put(held.get(i), Math.abs(assignmentEpoch));
      }
      if (assignmentEpoch > 0) {
        assigned.add(held.get(i));
      }
    }
  }

  /**
   * Returns the state to store in the log, whose epochs are listed in the order of the given
   * partitions.
   */
  GroupRecord.ConsumerState toRecord(List<PartitionId> held) {
    List<Integer> firstEpochs =
        held.stream()
            .map(it -> assignmentEpochs.getOrDefault(it, 0) * (assigned.contains(it) ? 1 : -1))
            .toList();
    return new GroupRecord.ConsumerState(
        membership, matchedTopics, epoch, previousEpoch, firstEpochs);
  }

  ConsumerMembership membership() {
    return membership;
  }

  List<String> matchedTopics() {
    return matchedTopics;
  }

  /**
   * Returns the metadata offset at which the subscription pattern was last matched, or −1 if it
   * must be matched again.
   */
  long matchedAtOffset() {
    return matchedAtOffset;
  }

  /** Replaces the subscription, whose pattern must then be matched again. */
  void subscribe(ConsumerMembership newMembership, List<String> newMatchedTopics) {
    membership = newMembership;
    matchedTopics = newMatchedTopics;
    invalidatePatternMatch();
  }

  /**
   * Copies the matched topics of the member that this one replaces, if both have the same
   * subscription pattern.
   */
  void inheritMatchedTopics(ConsumerProtocolMember predecessor) {
    if (predecessor.membership.requirePattern().equals(membership.pattern())) {
      matchedTopics = predecessor.matchedTopics;
    }
  }

  /**
   * Records that the subscription pattern was matched against the topics at this metadata offset.
   */
  void recordPatternMatch(long metadataOffset) {
    matchedAtOffset = metadataOffset;
  }

  /** Records that the subscription pattern must be matched against the topics again. */
  void invalidatePatternMatch() {
    matchedAtOffset = -1;
  }

  /** Returns the topics to which the consumer subscribes by name or by pattern, in sorted order. */
  List<String> topics() {
    return Stream.concat(membership.requireTopics().stream(), matchedTopics.stream())
        .distinct()
        .sorted()
        .toList();
  }

  int estimatedBytes() {
    return membership.estimatedBytes() + EncodedStringSize.of(matchedTopics);
  }

  int epoch() {
    return epoch;
  }

  Set<PartitionId> assigned() {
    return assigned;
  }

  /**
   * Returns whether the partition was assigned to the consumer, and the consumer has not revoked it
   * yet.
   */
  boolean mayRead(PartitionId partition) {
    return assignmentEpochs.containsKey(partition);
  }

  /**
   * Returns whether a heartbeat may carry this member epoch: the current one, or the previous one
   * after a lost response.
   */
  boolean acceptsEpoch(int claimedEpoch) {
    return !hasLeftTemporarily() && (claimedEpoch == epoch || claimedEpoch == previousEpoch);
  }

  /**
   * Records that a static member has left temporarily. The group reserves its partitions until its
   * session expires.
   */
  void leaveTemporarily() {
    epoch = ConsumerHeartbeat.LEAVE_STATIC;
    assigned = new HashSet<>();
    assignmentEpochs.clear();
    revocationDeadlineNanos = NEVER;
  }

  boolean hasLeftTemporarily() {
    return epoch == ConsumerHeartbeat.LEAVE_STATIC;
  }

  /**
   * Forgets the unassigned partitions that the consumer no longer reports as owned, and returns
   * whether there were any.
   */
  boolean removeRevoked(Set<PartitionId> owned) {
    return assignmentEpochs.keySet().removeIf(it -> !assigned.contains(it) && !owned.contains(it));
  }

  /**
   * Starts a new member epoch with the given assignment. The consumer must revoke its other
   * partitions within the rebalance timeout.
   */
  void advanceEpoch(int newEpoch, Set<PartitionId> assignment, long nowNanos) {
    previousEpoch = epoch;
    epoch = newEpoch;
    assigned = new HashSet<>(assignment);
    assigned.forEach(it -> assignmentEpochs.putIfAbsent(it, newEpoch));
    updateRevocationDeadline(nowNanos);
  }

  /**
   * Starts the rebalance timeout if the consumer has partitions to revoke, and otherwise cancels
   * it.
   */
  void updateRevocationDeadline(long nowNanos) {
    if (assignmentEpochs.size() == assigned.size()) {
      revocationDeadlineNanos = NEVER;
    } else {
      revocationDeadlineNanos =
          Math.min(
              revocationDeadlineNanos,
              nowNanos + MILLISECONDS.toNanos(membership.rebalanceTimeoutMs()));
    }
  }

  boolean isRevocationOverdue(long nowNanos) {
    return revocationDeadlineNanos <= nowNanos;
  }

  /**
   * Returns whether offsets may be committed with this member epoch. An older epoch is accepted for
   * partitions that the member has owned continuously since that epoch (KIP-1251).
   */
  boolean mayCommit(int claimedEpoch, List<CommittedOffset> offsets) {
    if (hasLeftTemporarily() || claimedEpoch > epoch) {
      return false;
    }
    return claimedEpoch == epoch
        || offsets.stream()
            .allMatch(
                it ->
                    assignmentEpochs.getOrDefault(it.partition(), Integer.MAX_VALUE)
                        <= claimedEpoch);
  }
}
