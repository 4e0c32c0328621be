package io.tidemark.coordinator.group;

import io.tidemark.coordinator.CoordinatorRecord;
import io.tidemark.protocol.ClassicMembership;
import io.tidemark.protocol.CommittedOffset;
import io.tidemark.protocol.PartitionId;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;

/**
 * The records of the groups' internal topic. Applying them in order gives a coordinator's state.
 * Each record replaces earlier ones about the same object.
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
   * The members of a group in one generation.
   *
   * @param members empty when all members have left
   */
  record GroupChanged(int epoch, String groupId, int generation, List<Member> members)
      implements GroupRecord {
    @Override
    public int estimatedBytes() {
      int bytes = 128 + groupId.length();
      for (Member member : members) {
        bytes += member.estimatedBytes();
      }
      return bytes;
    }
  }

  /**
   * @param joined all versions of the member's assignment are above this number. A member with a
   *     lower version comes from an earlier membership that the group has ended
   * @param held the partitions that the member may read; nobody else gets them until it has revoked
   *     them
   */
  record Member(
      String id, long joined, List<String> topics, int sessionTimeoutMs, List<PartitionId> held) {
    int estimatedBytes() {
      return 64 + sizeOf(id, topics) + 32 * held.size();
    }

    static int sizeOf(String id, List<String> topics) {
      int bytes = id.getBytes(StandardCharsets.UTF_8).length;
      for (String topic : topics) {
        bytes += 4 + topic.getBytes(StandardCharsets.UTF_8).length;
      }
      return bytes;
    }
  }

  /**
   * The members of a group with opaque assignments. It replaces {@link GroupChanged}, and the other
   * way round.
   *
   * @param stable false when the members must join again
   * @param members the leader first
   */
  record ClassicGroupChanged(
      int epoch,
      String groupId,
      int generation,
      String protocolType,
      String protocol,
      boolean stable,
      List<ClassicMembership.Assigned> members)
      implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 192
          + 3 * (groupId.length() + protocolType.length() + protocol.length())
          + members.stream()
              .mapToInt(it -> it.member().estimatedBytes() + it.assignment().remaining())
              .sum();
    }
  }

  record OffsetsDeleted(int epoch, String groupId, List<PartitionId> partitions)
      implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 128 + groupId.length() + 32 * partitions.size();
    }
  }

  record OffsetsCommitted(int epoch, String groupId, List<CommittedOffset> offsets)
      implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 128 + groupId.length() + bytesOf(offsets);
    }
  }

  /**
   * All offsets of a group that wait for their transactions.
   *
   * @param committed offsets that transactions have committed since the last such record; no crash
   *     can separate the two lists
   */
  record OffsetsPending(
      int epoch, String groupId, List<Pending> pending, List<CommittedOffset> committed)
      implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 128
          + groupId.length()
          + bytesOf(committed)
          + pending.stream().mapToInt(Pending::estimatedBytes).sum();
    }
  }

  /**
   * The offsets of one open transaction.
   *
   * @param coordinatorEpoch of the transaction coordinator that has added the groups' partition
   * @param transaction its number at that coordinator
   */
  record Pending(
      long producerId,
      short producerEpoch,
      int coordinatorEpoch,
      long transaction,
      List<CommittedOffset> offsets) {
    int estimatedBytes() {
      return 104 + bytesOf(offsets);
    }

    Pending with(List<CommittedOffset> others) {
      return new Pending(producerId, producerEpoch, coordinatorEpoch, transaction, others);
    }
  }

  /** An upper estimate of their size in the log. */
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
      return 128 + groupId.length();
    }
  }

  /**
   * The group and its offsets were deleted, on request or because it had no members for too long.
   */
  record GroupExpired(int epoch, String groupId) implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 128 + groupId.length();
    }
  }

  /**
   * @param principal the number of the principal whose request has created the group
   */
  record GroupOwned(int epoch, String groupId, int principal) implements GroupRecord {
    @Override
    public int estimatedBytes() {
      return 96 + 3 * groupId.length();
    }
  }
}
