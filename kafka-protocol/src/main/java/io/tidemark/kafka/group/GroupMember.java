package io.tidemark.kafka.group;

import io.tidemark.kafka.common.Client;
import io.tidemark.protocol.CommittedOffset;
import io.tidemark.protocol.GroupRequest.CommitOffsets;
import io.tidemark.protocol.GroupRequest.Heartbeat;
import io.tidemark.protocol.GroupResponse.Assigned;
import io.tidemark.protocol.GroupResponse.AssignedPartition;
import io.tidemark.protocol.PartitionId;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A consumer of Kafka's as a member of a Tidemark group, which may have native members, too. For
 * any thread.
 *
 * <p>Invariant: the coordinator learns of every partition that the consumer may still read, so that
 * nobody else gets it.
 */
final class GroupMember {
  final String groupId;

  /** Its id at the coordinator. */
  final String id;

  /** Its id in its own requests. A static member gets another one at each start. */
  final String consumersId;

  /** Set before it is added to {@link Members}. */
  Client client;

  /** Only with KIP-848, and only for the thread of the connections. */
  TopicChoice choice = TopicChoice.NONE;

  private final int sessionTimeoutMs;

  /** The wanted topics, and the partitions that it reads besides its assignment. */
  private Subscription subscription;

  /** The generation that the consumer knows. */
  private int consumersGeneration;

  private int generation;
  private long version;

  /** The partitions that the consumer reads, or is about to read. */
  private List<AssignedPartition> assigned = List.of();

  private long lastReceivedAt;

  GroupMember(
      String groupId,
      String id,
      String consumersId,
      int sessionTimeoutMs,
      Subscription subscription) {
    this.groupId = groupId;
    this.id = id;
    this.consumersId = consumersId;
    this.sessionTimeoutMs = sessionTimeoutMs;
    this.subscription = subscription;
  }

  /** Has no version: the answer has the whole assignment, and no partition is released yet. */
  synchronized Heartbeat join() {
    return heartbeat(Heartbeat.JOIN, 0);
  }

  /** Releases partitions that the consumer has stopped reading and is not assigned again. */
  synchronized Heartbeat heartbeat() {
    return heartbeat(generation, version);
  }

  /** The same, but the answer tells the assignment once more. */
  synchronized Heartbeat askAgain() {
    return heartbeat(generation, Long.MAX_VALUE);
  }

  private Heartbeat heartbeat(int itsGeneration, long itsVersion) {
    return new Heartbeat(
        groupId, id, itsGeneration, itsVersion, held(), subscription.topics(), sessionTimeoutMs);
  }

  private List<PartitionId> held() {
    Set<PartitionId> held = new HashSet<>(subscription.owned());
    assigned.forEach(each -> held.add(each.partition()));
    return List.copyOf(held);
  }

  synchronized Subscription subscription() {
    return subscription;
  }

  synchronized void subscribe(Subscription newer) {
    subscription = newer;
  }

  /**
   * The consumer gets this answer's assignment.
   *
   * @return whether it is another one than before
   */
  synchronized boolean take(Assigned answer) {
    generation = answer.generation();
    if (answer.partitions() == null) {
      return false;
    }
    version = answer.version();
    assigned = answer.partitions();
    return true;
  }

  /** Returns the group's generation, as the consumer will receive it. */
  synchronized int reportGeneration() {
    return reportGeneration(generation);
  }

  synchronized int reportGeneration(int reported) {
    consumersGeneration = reported;
    return reported;
  }

  /**
   * The consumer does not receive the assignment now: it has to join again for that. Until then it
   * reads on, while the group is in another generation.
   *
   * @return whether there is another assignment
   */
  synchronized boolean applyAssignment(Assigned answer) {
    generation = answer.generation();
    return answer.partitions() != null;
  }

  /** True when it reads partitions that it has to revoke. */
  synchronized boolean hasToRevoke() {
    return held().size() > assigned.size();
  }

  synchronized List<AssignedPartition> assigned() {
    return assigned;
  }

  /**
   * @param sequence above those of all its earlier commits: the coordinator drops others
   */
  synchronized CommitOffsets commit(List<CommittedOffset> offsets, long sequence) {
    return new CommitOffsets(groupId, id, generation, version, sequence, offsets);
  }

  synchronized boolean isOf(int itsGeneration) {
    return itsGeneration == consumersGeneration;
  }

  synchronized void recordHeartbeat(long now) {
    lastReceivedAt = now;
  }

  /** True when its session at the coordinator has expired. */
  synchronized boolean isSilent(long now) {
    return now - lastReceivedAt > 2_000_000L * sessionTimeoutMs;
  }
}
