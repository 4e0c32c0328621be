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

  /**
   * Looks up the group's coordinator, which is the leader of the group's partition in the internal
   * topic.
   */
  record FindCoordinator() implements GroupMemberEffect {}

  record Send(long requestId, int broker, GroupRequest request) implements GroupMemberEffect {}

  /** Starts reading this partition at the group's committed position. */
  record Start(AssignedPartition partition) implements GroupMemberEffect {}

  /**
   * Stops reading this partition. The actor must then report the position after the last emitted
   * record to {@code handlePartitionStopped}.
   */
  record Revoke(PartitionId partition) implements GroupMemberEffect {}

  /** Stops reading this partition immediately, because another member may already read it. */
  record Lost(PartitionId partition) implements GroupMemberEffect {}

  record Committed(long token) implements GroupMemberEffect {}

  record CommitFailed(long token, ErrorCode error, String reason) implements GroupMemberEffect {}

  /** Fails the consumer's stream, because the member cannot continue in its group. */
  record Rejected(ErrorCode error, String reason) implements GroupMemberEffect {}

  /** The member has left the group; this is the last effect. */
  record Left() implements GroupMemberEffect {}
}
