package io.tidemark.internal.coordinator.group;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.common.GroupState;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.ConsumerProtocol;
import io.tidemark.internal.protocol.group.GroupResponse.AssignedPartition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The members, partition assignments and committed offsets of one consumer group at its
 * coordinator.
 *
 * <p>If all members use Kafka's classic protocol, one of them assigns the partitions (see {@link
 * ClassicGroup}). Otherwise the coordinator assigns them, and rebalancing is incremental. {@link
 * #computeTargetAssignment} computes a target assignment, and {@link #reconcile} moves towards it
 * as partitions become free, so members keep reading the partitions that do not move.
 *
 * <p>Invariant: when the coordinator assigns, a partition is held by at most one member. Its next
 * owner gets it only after the current owner has revoked it or was removed.
 */
final class Group {
  /** Kafka's names for the coordinator's two ways to assign; see {@link PartitionAssignor}. */
  static final String UNIFORM = "uniform";

  static final String RANGE = "range";

  /**
   * A member whose partitions the coordinator assigns: a native consumer (Tidemark's own client), a
   * KIP-848 consumer, or a proxy that stands in for a consumer of the classic protocol.
   */
  static final class Member {
    /** The prefix of the member IDs of proxies. */
    static final String PROXY_PREFIX = "classic#";

    final String id;

    /**
     * The coordinator's last assignment version when a native member joined. A request with no
     * higher version comes from an earlier membership.
     */
    final long joinVersion;

    private List<String> topics;
    private int sessionTimeoutMs;

    /** The partitions that this member owns or has yet to revoke. No other member may get them. */
    final Set<PartitionId> held = new HashSet<>();

    /** The partitions that this member will own when the rebalance is complete. */
    private Set<PartitionId> target = Set.of();

    /**
     * The assignment that is sent to the member with {@link #assignmentVersion}; null before the
     * first assignment.
     */
    private @Nullable Set<PartitionId> sentAssignment;

    /** The member's KIP-848 state; null if it uses another protocol. */
    private @Nullable ConsumerProtocolMember consumer;

    /**
     * For a proxy, the classic consumer's assignment in the current generation; null until first
     * needed.
     */
    private @Nullable Set<PartitionId> classicAssignment;

    /**
     * The version of the member's assignment, which increases whenever the coordinator changes the
     * assignment.
     */
    private long assignmentVersion;

    /** The sequence number of a native member's last accepted offset commit. */
    private long commitSequence;

    private long sessionDeadlineNanos;

    /** The cached size, or −1. It is cached because every join sums the sizes of all members. */
    private int bytes = -1;

    private Member(String id, long joinVersion, List<String> topics, int sessionTimeoutMs) {
      this.id = id;
      this.joinVersion = joinVersion;
      this.topics = List.copyOf(topics);
      this.sessionTimeoutMs = sessionTimeoutMs;
    }

    List<String> topics() {
      return topics;
    }

    /** Returns the partitions that the member will own when the rebalance is complete. */
    Set<PartitionId> target() {
      return target;
    }

    long assignmentVersion() {
      return assignmentVersion;
    }

    /** Returns the member's KIP-848 state, or null if it uses another protocol. */
    @Nullable ConsumerProtocolMember consumer() {
      return consumer;
    }

    /** Returns the KIP-848 state of a member that is known to use that protocol. */
    ConsumerProtocolMember requireConsumer() {
      if (consumer == null) {
        throw new IllegalStateException(
            "member '%s' does not use the consumer protocol".formatted(id));
      }
      return consumer;
    }

    /**
     * Replaces the state of a KIP-848 consumer that has joined again with the same subscription.
     */
    void rejoin(ConsumerProtocolMember newConsumer, int newSessionTimeoutMs) {
      consumer = newConsumer;
      sessionTimeoutMs = newSessionTimeoutMs;
    }

    /**
     * Returns the assignment that this proxy's classic consumer has in the current generation, or
     * null if it has not been recorded.
     */
    @Nullable Set<PartitionId> classicAssignment() {
      return classicAssignment;
    }

    void recordClassicAssignment(Set<PartitionId> partitions) {
      classicAssignment = partitions;
    }

    /**
     * Records the sequence number of an offset commit. Returns false if this commit or a later one
     * was already accepted.
     */
    boolean tryAdvanceCommitSequence(long sequence) {
      if (sequence <= commitSequence) {
        return false;
      }
      commitSequence = sequence;
      return true;
    }

    void subscribe(List<String> newTopics) {
      topics = newTopics;
      bytes = -1;
    }

    void recordHeartbeat(long nowNanos) {
      sessionDeadlineNanos = nowNanos + MILLISECONDS.toNanos(sessionTimeoutMs);
    }

    /** Returns whether the member holds exactly its target assignment. */
    boolean isReconciled() {
      return held.equals(target);
    }

    boolean isProxy() {
      return id.startsWith(PROXY_PREFIX);
    }

    /** Returns whether the member uses Tidemark's own client. */
    boolean isNative() {
      return consumer == null && !isProxy();
    }

    /**
     * Returns whether the session or rebalance timeout has elapsed. A proxy never expires, because
     * the classic group tracks its consumer's session.
     */
    boolean isExpired(long nowNanos) {
      return !isProxy()
          && (sessionDeadlineNanos <= nowNanos
              || (consumer != null && consumer.isRevocationOverdue(nowNanos)));
    }

    /** Returns the partitions that the member holds and does not have to revoke. */
    Set<PartitionId> assignment() {
      if (sentAssignment == null) {
        throw new IllegalStateException(
            "member '%s' must get an assignment when it joins or is loaded".formatted(id));
      }
      return sentAssignment;
    }

    /**
     * Returns the size that counts towards the group's limit. It is 0 for a proxy, whose classic
     * consumer is counted instead.
     */
    int estimatedBytes() {
      if (bytes < 0) {
        bytes =
            consumer != null ? consumer.estimatedBytes() : GroupRecord.Member.sizeOf(id, topics);
      }
      return isProxy() ? 0 : bytes;
    }

    private GroupRecord.Member toRecord() {
      List<PartitionId> all = List.copyOf(held);
      return new GroupRecord.Member(
          id,
          joinVersion,
          isNative() ? topics : List.of(),
          sessionTimeoutMs,
          all,
          consumer == null ? List.of() : List.of(consumer.toRecord(all)));
    }
  }

  final String id;

  /** Counts the changes of {@link #members} and their topics. */
  private int generation;

  /** The highest member epoch assigned to a KIP-848 consumer so far. No epoch is assigned twice. */
  private int memberEpoch;

  /**
   * The wall-clock time from which the retention of an unused group counts; −1 while the group has
   * members, or until it is next found idle.
   */
  private long idleSinceMs = -1;

  /**
   * The state of Kafka's classic protocol; null unless the group's current or most recent members
   * use it.
   */
  private @Nullable ClassicGroup classic;

  final Map<String, Member> members = new TreeMap<>();
  final Map<PartitionId, CommittedOffset> offsets = new HashMap<>();
  final PendingTransactionalOffsets pendingOffsets = new PendingTransactionalOffsets();

  /** The ID of the member that holds each partition. */
  private final Map<PartitionId, String> holders = new HashMap<>();

  private final Map<UUID, String> topicNames = new HashMap<>();

  final GroupActivity activity = new GroupActivity();

  Group(String id) {
    this.id = id;
  }

  int generation() {
    return generation;
  }

  void incrementGeneration() {
    generation++;
  }

  /** Allocates a member epoch that no KIP-848 consumer of this group has had before. */
  int nextMemberEpoch() {
    return ++memberEpoch;
  }

  /**
   * Returns the wall-clock time since which the group has been unused, or −1 if it is not marked as
   * idle.
   */
  long idleSinceMs() {
    return idleSinceMs;
  }

  /** Starts the retention period after which an unused group expires. */
  void markIdle(long wallClockMs) {
    idleSinceMs = wallClockMs;
  }

  /** Cancels the retention period, because the group has members or new offsets. */
  void markActive() {
    idleSinceMs = -1;
  }

  /** Stores committed offsets, which also shows that the group is in use. */
  void putOffsets(List<CommittedOffset> committed) {
    committed.forEach(offset -> offsets.put(offset.partition(), offset));
    markActive();
  }

  /**
   * Returns the state of Kafka's classic protocol, or null unless the group's current or most
   * recent members use it.
   */
  @Nullable ClassicGroup classic() {
    return classic;
  }

  /**
   * Sets the state of Kafka's classic protocol, when a member of that protocol joins or is loaded.
   */
  void attachClassic(ClassicGroup classicGroup) {
    classic = classicGroup;
  }

  /** Adds a member whose partitions the coordinator assigns. It holds no partitions yet. */
  Member add(String memberId, long joinVersion, List<String> topics, int sessionTimeoutMs) {
    Member member = new Member(memberId, joinVersion, topics, sessionTimeoutMs);
    members.put(memberId, member);
    if (!hasClassicMembers()) {
      classic = null;
    }
    markActive();
    activity.noteNewMember(topics);
    return member;
  }

  /**
   * Adds a consumer that uses KIP-848.
   *
   * @param predecessor the member that the new consumer replaces and whose partitions it inherits,
   *     or null
   */
  Member addConsumer(
      ConsumerProtocolMember consumer, int sessionTimeoutMs, @Nullable Member predecessor) {
    if (predecessor != null) {
      remove(predecessor);
    }
    Member member = add(consumer.membership().id(), 0, consumer.topics(), sessionTimeoutMs);
    member.consumer = consumer;
    assignFreePartitions(member, predecessor == null ? Set.of() : predecessor.held);
    return member;
  }

  /** Gives a member those of the partitions that are free. */
  void assignFreePartitions(Member member, Collection<PartitionId> partitions) {
    for (PartitionId partition : partitions) {
      if (holders.putIfAbsent(partition, member.id) == null) {
        member.held.add(partition);
      }
    }
  }

  /**
   * Returns the KIP-848 consumer with this static instance ID, or null if there is none or the ID
   * is null or empty.
   */
  @Nullable Member findStaticConsumer(@Nullable String instanceId) {
    if (instanceId == null || instanceId.isEmpty()) {
      return null;
    }
    return members.values().stream()
        .filter(
            it -> it.consumer != null && it.consumer.membership().instanceId().equals(instanceId))
        .findAny()
        .orElse(null);
  }

  void remove(Member member) {
    members.remove(member.id);
    member.held.forEach(holders::remove);
  }

  /** Restores the group from its record. */
  void restore(GroupRecord.GroupChanged record) {
    generation = record.generation();
    memberEpoch = record.memberEpoch();
    classic = null;
    members.clear();
    holders.clear();
    for (GroupRecord.Member each : record.members()) {
      Member member = add(each.id(), each.joined(), each.topics(), each.sessionTimeoutMs());
      assignFreePartitions(member, each.held());
      for (GroupRecord.ConsumerState stored : each.consumer()) {
        member.consumer = new ConsumerProtocolMember(stored, each.held());
        member.topics = member.consumer.topics();
      }
    }
  }

  GroupRecord.GroupChanged toRecord(int epoch) {
    return new GroupRecord.GroupChanged(
        epoch,
        id,
        generation,
        members.values().stream().map(Member::toRecord).toList(),
        memberEpoch,
        classic == null ? List.of() : List.of(classic.toRecord()));
  }

  /**
   * Creates the next log record of the group's transactional offsets: those that are pending, and
   * those that were committed since the last such record.
   */
  GroupRecord nextPendingOffsetsRecord(int epoch) {
    return pendingOffsets.nextRecord(epoch, id, offsets);
  }

  boolean hasMembers() {
    return !members.isEmpty() || hasClassicMembers();
  }

  boolean hasClassicMembers() {
    return classic != null && classic.size() > 0;
  }

  /**
   * Returns whether the coordinator computes the assignments, which it does as soon as any member
   * does not use the classic protocol.
   */
  boolean coordinatorAssigns() {
    return !members.values().stream().allMatch(Member::isProxy);
  }

  int memberCount() {
    return (int) members.values().stream().filter(it -> !it.isProxy()).count()
        + (classic == null ? 0 : classic.size());
  }

  GroupState state() {
    if (classic != null && classic.size() > 0 && classic.state() != GroupState.STABLE) {
      return classic.state();
    }
    if (!hasMembers()) {
      return GroupState.EMPTY;
    }
    return members.values().stream().allMatch(Member::isReconciled)
        ? GroupState.STABLE
        : GroupState.COMPLETING_REBALANCE;
  }

  /**
   * Returns Kafka's protocol type, such as "consumer"; empty for a group that only stores offsets.
   */
  String protocolType() {
    if (classic != null) {
      return classic.protocolType();
    }
    return generation == 0 ? "" : ConsumerProtocol.TYPE;
  }

  /**
   * Returns the name of the coordinator's assignor. It is "range", unless all members are KIP-848
   * consumers and none of them has asked for "range".
   */
  String assignor() {
    boolean allAcceptUniform =
        members.values().stream()
            .allMatch(
                it ->
                    it.consumer != null
                        && !it.consumer.membership().requireAssignor().equals(RANGE));
    return allAcceptUniform ? UNIFORM : RANGE;
  }

  /**
   * Returns the highest member epoch, or 0 unless the group's current or most recent members use
   * KIP-848.
   */
  int consumerEpoch() {
    boolean hasConsumers = members.values().stream().anyMatch(it -> it.consumer != null);
    return hasConsumers || (members.isEmpty() && classic == null) ? memberEpoch : 0;
  }

  /** Returns the topics of all members, as far as the coordinator can read their subscriptions. */
  Set<String> subscribedTopics() {
    Set<String> all = new HashSet<>();
    members.values().forEach(it -> all.addAll(it.topics));
    if (classic != null) {
      classic.members().stream()
          .flatMap(it -> it.member().subscription().stream())
          .forEach(it -> all.addAll(it.topics()));
    }
    return all;
  }

  /** Returns the IDs of the existing topics that the members read, or that recent members read. */
  List<UUID> readTopicIds(Map<String, TopicIdAndPartitionCount> topics) {
    return hasMembers() ? idsOf(subscribedTopics(), topics) : activity.topicIds();
  }

  static List<UUID> idsOf(Collection<String> names, Map<String, TopicIdAndPartitionCount> topics) {
    return names.stream()
        .sorted()
        .map(topics::get)
        .filter(Objects::nonNull)
        .map(TopicIdAndPartitionCount::id)
        .toList();
  }

  boolean hadMembers() {
    return generation > 0 || classic != null;
  }

  /** Returns whether the group has ever had members, or has committed or pending offsets. */
  boolean exists() {
    return hadMembers() || !offsets.isEmpty() || !pendingOffsets.isEmpty();
  }

  /** Returns the estimated size of all members' IDs and subscriptions in bytes. */
  int membershipBytes() {
    return members.values().stream().mapToInt(Member::estimatedBytes).sum()
        + (classic == null ? 0 : classic.membershipBytes());
  }

  long assignmentBytes() {
    return classic == null ? 0 : classic.assignmentBytes();
  }

  /** Computes a new target assignment; {@link #reconcile} applies it step by step. */
  void computeTargetAssignment(Map<String, TopicIdAndPartitionCount> topics) {
    Map<String, List<String>> subscriptions = new HashMap<>();
    Map<List<String>, List<String>> distinct = new HashMap<>();
    List<String> last = List.of();
    for (Member member : members.values()) {
      // Share one instance among equal subscriptions, so that later comparisons are fast.
      if (!last.equals(member.topics)) {
        last = distinct.computeIfAbsent(member.topics, it -> it);
      }
      member.topics = last;
      subscriptions.put(member.id, member.topics);
    }
    topicNames.clear();
    for (List<String> subscription : distinct.keySet()) {
      for (String name : subscription) {
        TopicIdAndPartitionCount topic = topics.get(name);
        if (topic != null) {
          topicNames.put(topic.id(), name);
        }
      }
    }
    Map<String, Set<PartitionId>> plan =
        PartitionAssignor.assign(subscriptions, topics, holders, assignor().equals(RANGE));
    for (Member member : members.values()) {
      member.target = requireNonNull(plan.get(member.id), "the assignor covers every member");
    }
  }

  /**
   * Frees the member's partitions other than those that it still holds, and returns whether there
   * were any.
   */
  boolean releasePartitions(Member member, Collection<PartitionId> stillHeld) {
    Set<PartitionId> released = new HashSet<>(member.held);
    stillHeld.forEach(released::remove);
    for (PartitionId partition : released) {
      member.held.remove(partition);
      member.assignment().remove(partition);
      holders.remove(partition);
    }
    return !released.isEmpty();
  }

  /**
   * Assigns free partitions to their new members, and gives each member whose assignment has
   * changed a new version.
   *
   * @return whether any partition was assigned or released
   */
  boolean reconcile(LongSupplier versions) {
    boolean changed = false;
    for (Member member : members.values()) {
      if (member.consumer != null && !member.isReconciled()) {
        changed |= releaseRevoked(member);
      }
    }
    // A partition with offsets in an open transaction gets no new owner, because the transaction's
    // outcome decides where that owner starts reading.
    Set<PartitionId> unstable = pendingOffsets.partitions();
    for (Member member : members.values()) {
      if (member.isReconciled() && member.held.equals(member.sentAssignment)) {
        continue;
      }
      for (PartitionId partition : member.target) {
        if (!unstable.contains(partition) && holders.putIfAbsent(partition, member.id) == null) {
          member.held.add(partition);
          changed = true;
        }
      }
      Set<PartitionId> toRead = new HashSet<>(member.held);
      toRead.retainAll(member.target);
      if (!toRead.equals(member.sentAssignment)) {
        member.sentAssignment = toRead;
        member.assignmentVersion = versions.getAsLong();
      }
    }
    return changed;
  }

  /**
   * Frees the partitions that must move to another member, and that this KIP-848 consumer has
   * revoked or was never sent. Returns whether there were any.
   */
  private boolean releaseRevoked(Member member) {
    List<PartitionId> unread =
        member.held.stream()
            .filter(it -> !member.target.contains(it) && !member.requireConsumer().mayRead(it))
            .toList();
    unread.forEach(member.held::remove);
    unread.forEach(holders::remove);
    return !unread.isEmpty();
  }

  /**
   * Returns whether an open transaction has offsets in a partition that the member would start to
   * read.
   */
  boolean hasPendingStartOffset(Member member, List<PartitionId> alreadyReading) {
    Set<PartitionId> unstable = pendingOffsets.partitions();
    alreadyReading.forEach(unstable::remove);
    return unstable.stream().anyMatch(member.assignment()::contains);
  }

  /** Returns the partitions that a member may read, each with the group's committed offset. */
  List<AssignedPartition> assignment(Member member) {
    List<AssignedPartition> all = new ArrayList<>();
    Set<PartitionId> inOrder =
        new TreeSet<>(
            Comparator.comparing(PartitionId::topicId).thenComparingInt(PartitionId::partition));
    inOrder.addAll(member.assignment());
    for (PartitionId partition : inOrder) {
      CommittedOffset committed =
          offsets.getOrDefault(partition, new CommittedOffset(partition, -1, -1));
      all.add(
          new AssignedPartition(
              partition,
              requireNonNull(
                  topicNames.get(partition.topicId()),
                  "only partitions of existing topics are assigned"),
              Math.max(-1, committed.offset()),
              committed.leaderEpoch()));
    }
    return all;
  }

  /**
   * Returns an upper bound on the size of the group's offsets once the given and all pending
   * offsets are committed.
   */
  int offsetBytesWith(List<CommittedOffset> additional) {
    int bytes = GroupRecord.bytesOf(offsets.values());
    for (List<CommittedOffset> later : List.of(additional, pendingOffsets.offsets())) {
      for (CommittedOffset each : later) {
        CommittedOffset before = offsets.get(each.partition());
        bytes +=
            Math.max(
                0, GroupRecord.bytesOf(each) - (before == null ? 0 : GroupRecord.bytesOf(before)));
      }
    }
    return bytes;
  }
}
