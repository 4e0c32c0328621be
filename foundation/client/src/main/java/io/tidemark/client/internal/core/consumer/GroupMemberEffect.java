package io.tidemark.client.internal.core.consumer;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse.AssignedPartition;

/**
 * An action that {@link GroupMemberCore} asks the consumer's actor to perform, such as sending a
 * request to the group coordinator or starting to read a partition.
 */
public sealed interface GroupMemberEffect {

  /** Find the leader of the group's partition of the internal topic. */
  record FindCoordinator() implements GroupMemberEffect {}

  record Send(long requestId, int broker, GroupRequest request) implements GroupMemberEffect {}

  /** Start reading this partition at the group's committed position. */
  record Start(AssignedPartition partition) implements GroupMemberEffect {}

  /** Stop reading this partition, and report the end position with {@code stopped}. */
  record Revoke(PartitionId partition) implements GroupMemberEffect {}

  /** Stop reading this partition immediately, because another member may already read it. */
  record Lost(PartitionId partition) implements GroupMemberEffect {}

  record Committed(long token) implements GroupMemberEffect {}

  record CommitFailed(long token, ErrorCode error, String reason) implements GroupMemberEffect {}

  /** The group rejects this member. */
  record Rejected(ErrorCode error, String reason) implements GroupMemberEffect {}

  /** The member has left the group; this is the last effect. */
  record Left() implements GroupMemberEffect {}
}
