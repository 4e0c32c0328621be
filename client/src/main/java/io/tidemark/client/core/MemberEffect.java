package io.tidemark.client.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.GroupRequest;
import io.tidemark.protocol.GroupResponse.AssignedPartition;
import io.tidemark.protocol.PartitionId;

/** An action that a {@link GroupMember} requests. */
public sealed interface MemberEffect {

  /** Find the leader of the group's partition of the internal topic. */
  record FindCoordinator() implements MemberEffect {}

  record Send(long requestId, int broker, GroupRequest request) implements MemberEffect {}

  /** Start reading this partition at the group's committed position. */
  record Start(AssignedPartition partition) implements MemberEffect {}

  /** Stop reading this partition, and report the end position with {@code stopped}. */
  record Revoke(PartitionId partition) implements MemberEffect {}

  /** Stop reading this partition immediately, because another member may already read it. */
  record Lost(PartitionId partition) implements MemberEffect {}

  record Committed(long token) implements MemberEffect {}

  record CommitFailed(long token, ErrorCode error, String reason) implements MemberEffect {}

  /** The group rejects this member. */
  record Refused(ErrorCode error, String reason) implements MemberEffect {}

  /** The member has left the group; this is the last effect. */
  record Left() implements MemberEffect {}
}
