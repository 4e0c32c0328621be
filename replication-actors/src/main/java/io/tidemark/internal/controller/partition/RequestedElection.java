package io.tidemark.internal.controller.partition;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.ElectLeader;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.Done;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;

/**
 * Handles an operator's request to elect a partition's leader (KIP-460). A preferred election moves
 * the leadership to the first assigned replica. An unclean election gives a leaderless partition a
 * leader that may lack committed records.
 */
public final class RequestedElection {
  private RequestedElection() {}

  public static ControllerResponse elect(
      ElectLeader request, LogComparisonElections elections, MetadataBatchBuilder changes) {
    List<PartitionId> partitions = changes.image().partitionsOf(request.topic());
    if (request.partition() < 0 || request.partition() >= partitions.size()) {
      return reject(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          "topic '%s' has no partition %s",
          request.topic(),
          request.partition());
    }
    PartitionId partition = partitions.get(request.partition());
    if (request.unclean()) {
      return requestUncleanElection(partition, elections, changes);
    }
    return electPreferred(partition, changes);
  }

  private static ControllerResponse electPreferred(
      PartitionId partition, MetadataBatchBuilder changes) {
    int preferredLeader = changes.image().requirePartition(partition).replicas().get(0);
    changes.reelect(
        partition,
        (election, state) ->
            election.electPreferred(state).filter(next -> next.leader() == preferredLeader));
    if (changes.image().requirePartition(partition).leader() == preferredLeader) {
      return new Done(ErrorCode.NONE);
    }
    return reject(
        ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE,
        "broker %s cannot lead %s; wait until it is in sync",
        preferredLeader,
        changes.image().nameOf(partition));
  }

  /**
   * Requests an unclean election. The response is a retriable error until the partition has a
   * leader, so the broker repeats the request, even across a controller failover.
   */
  private static ControllerResponse requestUncleanElection(
      PartitionId partition, LogComparisonElections elections, MetadataBatchBuilder changes) {
    PartitionState state = changes.image().requirePartition(partition);
    if (state.leader() != PartitionState.NO_LEADER) {
      return new Done(ErrorCode.NONE);
    }
    String name = changes.image().nameOf(partition);
    if (changes.electionOf(partition).liveReplicas(state).isEmpty()) {
      return reject(
          ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE,
          "no replica of %s runs; start one of the brokers %s",
          name,
          state.replicas());
    }
    elections.requestUncleanElection(partition);
    return reject(
        ErrorCode.LEADER_NOT_AVAILABLE,
        "the replicas of %s have not reported their logs yet; try again",
        name);
  }
}
