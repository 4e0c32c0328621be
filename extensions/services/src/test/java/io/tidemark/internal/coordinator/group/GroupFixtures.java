package io.tidemark.internal.coordinator.group;

import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import java.util.List;

/** Requests and records that several tests of the group coordinator need. */
final class GroupFixtures {
  private GroupFixtures() {}

  /** Returns the heartbeat with which a native member joins {@link CoordinatorFixture#GROUP}. */
  static Heartbeat joinRequest(String memberId, List<String> topics) {
    return new Heartbeat(
        CoordinatorFixture.GROUP,
        memberId,
        Heartbeat.JOIN,
        /* version= */ 0,
        /* held= */ List.of(),
        topics,
        /* sessionTimeoutMs= */ 10_000);
  }

  static CommitOffsets nonMemberCommit(String groupId, List<CommittedOffset> offsets) {
    return nonMemberCommit(groupId, /* sequence= */ 0, offsets);
  }

  static CommitOffsets nonMemberCommit(
      String groupId, long sequence, List<CommittedOffset> offsets) {
    return new CommitOffsets(
        groupId, /* memberId= */ "", /* generation= */ 0, /* version= */ 0, sequence, offsets);
  }

  /** Returns an offset that a producer has sent in its first transaction, which is still open. */
  static GroupRecord.Pending pendingOffset(long producerId, CommittedOffset offset) {
    return new GroupRecord.Pending(
        producerId,
        /* producerEpoch= */ (short) 0,
        /* coordinatorEpoch= */ 0,
        /* transaction= */ 1,
        List.of(offset));
  }

  /** Lists the partitions that a member owns, to set them apart from a request's other numbers. */
  static Integer[] owning(Integer... partitions) {
    return partitions;
  }
}
