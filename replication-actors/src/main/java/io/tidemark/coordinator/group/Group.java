package io.tidemark.coordinator.group;

import io.tidemark.common.GroupState;
import io.tidemark.coordinator.TopicPartitions;
import io.tidemark.protocol.CommittedOffset;
import io.tidemark.protocol.GroupResponse.AssignedPartition;
import io.tidemark.protocol.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * The state of one group at its coordinator. Invariant: at most one member has a partition. When a
 * partition must move, its next member gets it only after the current one has revoked it or was
 * removed.
 */
final class Group {
  private static final long NANOS_PER_MS = 1_000_000;

  /** One membership of a consumer in the group. */
  static final class Member {
    final String id;

    /** See {@link GroupRecord.Member#joined}. */
    final long joined;

    List<String> topics;
    int sessionTimeoutMs;

    /** The partitions that no other member may have. */
    final Set<PartitionId> held = new HashSet<>();

    /** The partitions that it will have after all moves. */
    Set<PartitionId> target = Set.of();

    /** The assignment that it was last sent, with {@link #version}; null before the first one. */
    private Set<PartitionId> sentAssignment;

    long version;
    long commitSequence;
    long deadline;

    private Member(String id, long joined, List<String> topics, int sessionTimeoutMs) {
      this.id = id;
      this.joined = joined;
      this.topics = List.copyOf(topics);
      this.sessionTimeoutMs = sessionTimeoutMs;
    }

    void recordHeartbeat(long now) {
      deadline = now + sessionTimeoutMs * NANOS_PER_MS;
    }

    boolean isSettled() {
      return held.equals(target);
    }
  }

  final String id;
  final Generation generation = new Generation();

  /**
   * See {@link GroupRecord.GroupIdle}; −1 while the group has members, or before the first check.
   */
  long idleSinceMs = -1;

  /** Null unless its last members assigned the work themselves; then {@link #members} is empty. */
  ClassicGroup classic;

  final Map<String, Member> members = new TreeMap<>();
  final Map<PartitionId, CommittedOffset> offsets = new HashMap<>();
  final PendingOffsets pending = new PendingOffsets();
  private final Map<PartitionId, String> holders = new HashMap<>();
  private final Map<PartitionId, String> topicNames = new HashMap<>();

  Group(String id) {
    this.id = id;
  }

  Member add(String memberId, long joined, List<String> topics, int sessionTimeoutMs) {
    Member member = new Member(memberId, joined, topics, sessionTimeoutMs);
    members.put(memberId, member);
    classic = null;
    idleSinceMs = -1;
    return member;
  }

  void remove(Member member) {
    members.remove(member.id);
    member.held.forEach(holders::remove);
  }

  /** Restores the group from its record. */
  void restore(GroupRecord.GroupChanged record) {
    generation.restore(record.generation());
    classic = null;
    members.clear();
    holders.clear();
    for (GroupRecord.Member each : record.members()) {
      Member member = add(each.id(), each.joined(), each.topics(), each.sessionTimeoutMs());
      member.held.addAll(each.held());
      each.held().forEach(partition -> holders.put(partition, each.id()));
    }
  }

  GroupRecord record(int epoch) {
    if (classic != null) {
      return classic.record(epoch);
    }
    List<GroupRecord.Member> all = new ArrayList<>();
    for (Member member : members.values()) {
      all.add(
          new GroupRecord.Member(
              member.id,
              member.joined,
              member.topics,
              member.sessionTimeoutMs,
              List.copyOf(member.held)));
    }
    return new GroupRecord.GroupChanged(epoch, id, generation.number(), all);
  }

  GroupRecord pendingRecord(int epoch) {
    return pending.record(epoch, id, offsets);
  }

  boolean hasMembers() {
    return classic == null ? !members.isEmpty() : classic.state() != GroupState.EMPTY;
  }

  GroupState state() {
    if (members.isEmpty()) {
      return classic == null ? GroupState.EMPTY : classic.state();
    }
    return members.values().stream().allMatch(Member::isSettled)
        ? GroupState.STABLE
        : GroupState.COMPLETING_REBALANCE;
  }

  /** As Kafka names it; empty for a group that only stores offsets. */
  String protocolType() {
    if (classic != null) {
      return classic.protocolType();
    }
    return generation.number() == 0 ? "" : "consumer";
  }

  boolean subscribesTo(PartitionId partition) {
    return topicNames.containsKey(partition);
  }

  boolean isEmpty() {
    return !hasMembers() && offsets.isEmpty() && pending.isEmpty();
  }

  /** Size of all members' IDs and topics in bytes. */
  int membershipBytes() {
    int bytes = 0;
    for (Member member : members.values()) {
      bytes += GroupRecord.Member.sizeOf(member.id, member.topics);
    }
    return bytes;
  }

  /** Computes a new target assignment; {@link #settle} applies it step by step. */
  void plan(Map<String, TopicPartitions> topics) {
    Map<String, List<String>> subscriptions = new HashMap<>();
    topicNames.clear();
    for (Member member : members.values()) {
      subscriptions.put(member.id, member.topics);
      for (String name : member.topics) {
        TopicPartitions topic = topics.get(name);
        for (int i = 0; topic != null && i < topic.count(); i++) {
          topicNames.put(new PartitionId(topic.id(), i), name);
        }
      }
    }
    Map<String, Set<PartitionId>> plan = PartitionAssignor.assign(subscriptions, topics, holders);
    members.values().forEach(member -> member.target = plan.get(member.id));
  }

  /** Removes the partitions that a member no longer reads. */
  boolean releasePartitions(Member member, List<PartitionId> stillHeld) {
    Set<PartitionId> gone = new HashSet<>(member.held);
    stillHeld.forEach(gone::remove);
    for (PartitionId partition : gone) {
      member.held.remove(partition);
      member.sentAssignment.remove(partition);
      holders.remove(partition);
    }
    return !gone.isEmpty();
  }

  /**
   * Assigns free partitions to their new members, and gives each member whose assignment has
   * changed a new version.
   *
   * @return whether any partition was assigned
   */
  boolean settle(LongSupplier versions) {
    boolean given = false;
    // A new reader must wait until it is known where to start.
    Set<PartitionId> unstable = pending.partitions();
    for (Member member : members.values()) {
      for (PartitionId partition : member.target) {
        if (!unstable.contains(partition) && holders.putIfAbsent(partition, member.id) == null) {
          member.held.add(partition);
          given = true;
        }
      }
      Set<PartitionId> toRead = new HashSet<>(member.held);
      toRead.retainAll(member.target);
      if (!toRead.equals(member.sentAssignment)) {
        member.sentAssignment = toRead;
        member.version = versions.getAsLong();
      }
    }
    return given;
  }

  /** The partitions that a member may read, each with the group's committed position. */
  List<AssignedPartition> assignment(Member member) {
    List<AssignedPartition> all = new ArrayList<>();
    Set<PartitionId> inOrder =
        new TreeSet<>(
            Comparator.comparing(PartitionId::topicId).thenComparingInt(PartitionId::partition));
    inOrder.addAll(member.sentAssignment);
    for (PartitionId partition : inOrder) {
      CommittedOffset at = offsets.getOrDefault(partition, new CommittedOffset(partition, -1, -1));
      all.add(
          new AssignedPartition(
              partition, topicNames.get(partition), at.offset(), at.leaderEpoch()));
    }
    return all;
  }

  /** The largest size that its committed offsets can reach with these and the pending ones. */
  int offsetBytesWith(List<CommittedOffset> more) {
    int bytes = GroupRecord.bytesOf(offsets.values());
    for (List<CommittedOffset> later : List.of(more, pending.offsets())) {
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
