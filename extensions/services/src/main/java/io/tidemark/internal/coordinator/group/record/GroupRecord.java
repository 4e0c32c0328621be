package io.tidemark.internal.coordinator.group.record;

import io.tidemark.internal.coordinator.CoordinatorRecord;
import io.tidemark.internal.protocol.EncodedStringSize;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.ConsumerMembership;
import java.util.Collection;
import java.util.List;

/**
 * A change to a consumer group, such as new members or committed offsets, as the group coordinator
 * stores it in an internal topic. After a failover, the new coordinator rebuilds its groups by
 * applying these records in order. A later value, for example a group's offset for one partition,
 * replaces the earlier value.
 */
public sealed interface GroupRecord extends CoordinatorRecord {

  /**
   * The first record of a coordinator. When it is committed, the coordinator can read all earlier
   * records.
   */
  record CoordinatorStarted(int epoch) implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 64;
    }
  }

  /**
   * All members of a group.
   *
   * @param members the members whose partitions the coordinator assigns
   * @param memberEpoch the highest member epoch assigned to a KIP-848 consumer so far
   * @param classic one element if the group's current or most recent members use the classic
   *     protocol, and otherwise empty
   */
  record GroupChanged(
      int epoch,
      String groupId,
      int generation,
      List<Member> members,
      int memberEpoch,
      List<ClassicState> classic)
      implements GroupRecord {

    List<ClassicMembership.Assigned> classicMembers() {
      return classic.isEmpty() ? List.of() : classic.get(0).members();
    }

    /** Returns a copy of this record that has the given members instead of its own. */
    GroupChanged with(
        Collection<Member> newMembers, Collection<ClassicMembership.Assigned> newClassicMembers) {
      return new GroupChanged(
          epoch,
          groupId,
          generation,
          List.copyOf(newMembers),
          memberEpoch,
          classic.stream().map(it -> it.with(List.copyOf(newClassicMembers))).toList());
    }

    @Override
    public int estimatedBytes() {
      return 128
          + EncodedStringSize.of(groupId)
          + members.stream().mapToInt(Member::estimatedBytes).sum()
          + classic.stream().mapToInt(ClassicState::estimatedBytes).sum();
    }
  }

  /**
   * A member whose partitions the coordinator assigns.
   *
   * @param joined all versions of the member's assignment are above this number. A member with a
   *     lower version comes from an earlier membership that the group has ended
   * @param topics empty for Kafka's consumers, whose own state has them
   * @param held the partitions that the member may read; nobody else gets them until it has revoked
   *     them
   * @param consumer one element for a consumer of KIP-848
   */
  record Member(
      String id,
      long joined,
      List<String> topics,
      int sessionTimeoutMs,
      List<PartitionId> held,
      List<ConsumerState> consumer) {
    public static final int PARTITION_BYTES = 32;

    int estimatedBytes() {
      return 80
          + sizeOf(id, topics)
          + PARTITION_BYTES * held.size()
          + consumer.stream().mapToInt(ConsumerState::estimatedBytes).sum();
    }

    /** Returns the estimated size of a member's ID and subscribed topics in the log. */
    public static int sizeOf(String id, List<String> topics) {
      return EncodedStringSize.of(id) + EncodedStringSize.of(topics);
    }
  }

  /**
   * A consumer of KIP-848.
   *
   * @param matched the topics that match its regular expression
   * @param since for each held partition, the epoch in which the consumer got it; negated while the
   *     consumer revokes it, and 0 before it was sent
   */
  record ConsumerState(
      ConsumerMembership member,
      List<String> matched,
      int epoch,
      int previousEpoch,
      List<Integer> since) {
    int estimatedBytes() {
      return 24 + member.estimatedBytes() + EncodedStringSize.of(matched);
    }
  }

  /**
   * The members of Kafka's classic protocol.
   *
   * @param stable false when the members must join again
   * @param byCoordinator whether the coordinator has made the assignments, and not the leader
   * @param members the leader first
   */
  record ClassicState(
      int generation,
      String protocolType,
      String protocol,
      boolean stable,
      boolean byCoordinator,
      List<ClassicMembership.Assigned> members) {

    ClassicState with(List<ClassicMembership.Assigned> newMembers) {
      return new ClassicState(
          generation, protocolType, protocol, stable, byCoordinator, newMembers);
    }

    static int sizeOf(ClassicMembership.Assigned assigned) {
      return assigned.member().estimatedBytes() + assigned.assignment().remaining();
    }

    int estimatedBytes() {
      return 96
          + EncodedStringSize.of(List.of(protocolType, protocol))
          + members.stream().mapToInt(ClassicState::sizeOf).sum();
    }
  }

  /**
   * One part of a membership change in a group that is too large for one record. The change takes
   * effect only when its last part has been read.
   *
   * @param index the position of this part, from 0
   * @param whole whether the parts contain all members, rather than only the new and changed ones
   * @param group the group with only this part's members
   */
  record MembersChanged(
      int epoch,
      int index,
      int parts,
      boolean whole,
      GroupChanged group,
      List<String> removed,
      List<String> removedClassic)
      implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 128
          + group.estimatedBytes()
          + EncodedStringSize.of(removed)
          + EncodedStringSize.of(removedClassic);
    }
  }

  record OffsetsDeleted(int epoch, String groupId, List<PartitionId> partitions)
      implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 128 + EncodedStringSize.of(groupId) + 32 * partitions.size();
    }
  }

  record OffsetsCommitted(int epoch, String groupId, List<CommittedOffset> offsets)
      implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 128 + EncodedStringSize.of(groupId) + bytesOf(offsets);
    }
  }

  /**
   * All offsets of a group that wait for their transactions.
   *
   * @param pending ordered so that, of two offsets for one partition, the one that was sent later
   *     comes later. A transaction can have several entries
   * @param committed offsets that transactions have committed since the last such record. They are
   *     in the same record, so that a crash cannot leave an offset neither pending nor committed
   */
  record OffsetsPending(
      int epoch, String groupId, List<Pending> pending, List<CommittedOffset> committed)
      implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 128
          + EncodedStringSize.of(groupId)
          + bytesOf(committed)
          + pending.stream().mapToInt(Pending::estimatedBytes).sum();
    }
  }

  /**
   * Offsets of one open transaction.
   *
   * @param coordinatorEpoch the epoch of the transaction coordinator that added the partition
   *     storing this group to the transaction
   * @param transaction the transaction's sequence number within its transactional ID
   */
  record Pending(
      long producerId,
      short producerEpoch,
      int coordinatorEpoch,
      long transaction,
      List<CommittedOffset> offsets) {
    public int estimatedBytes() {
      return 104 + bytesOf(offsets);
    }

    public Pending with(List<CommittedOffset> newOffsets) {
      return new Pending(producerId, producerEpoch, coordinatorEpoch, transaction, newOffsets);
    }
  }

  /** Returns an upper estimate of the size of these offsets in the log. */
  static int bytesOf(Collection<CommittedOffset> offsets) {
    return offsets.stream().mapToInt(GroupRecord::bytesOf).sum();
  }

  static int bytesOf(CommittedOffset offset) {
    return 48 + 3 * offset.metadata().length();
  }

  /**
   * A group has no members. The record is repeated when offsets are committed without members.
   *
   * @param sinceMs milliseconds since the epoch on the clock of that coordinator
   */
  record GroupIdle(int epoch, String groupId, long sinceMs) implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 128 + EncodedStringSize.of(groupId);
    }
  }

  /**
   * The group and its offsets were deleted, on request or because it had no members for too long.
   */
  record GroupExpired(int epoch, String groupId) implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 128 + EncodedStringSize.of(groupId);
    }
  }

  /**
   * Names the principal (authenticated user) against whose limit a group counts.
   *
   * @param principal the number of the principal whose request has created the group
   */
  record GroupOwned(int epoch, String groupId, int principal) implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 96 + EncodedStringSize.of(groupId);
    }
  }
}
