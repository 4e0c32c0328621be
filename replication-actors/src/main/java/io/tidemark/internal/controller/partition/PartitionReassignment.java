package io.tidemark.internal.controller.partition;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.ReplicaAssignment;
import io.tidemark.internal.controller.topic.NewPartitions;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.Done;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Handles an operator's requests to start, replace or cancel the reassignment of a partition to
 * other brokers (KIP-455). The partition is then pinned, which means that automatic balancing does
 * not undo the operator's choice. A request never removes a replica by itself, but leaves that to
 * {@link ReplicaRemovals}.
 */
public final class PartitionReassignment {
  private PartitionReassignment() {}

  /**
   * Starts or replaces a partition's reassignment, or cancels it if the request's replicas are
   * null. The response does not wait for the data to be copied.
   */
  public static ControllerResponse alter(
      AlterPartitionReassignment request, MetadataBatchBuilder changes) {
    List<PartitionId> partitions = changes.image().partitionsOf(request.topic());
    if (partitions.isEmpty()) {
      return reject(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "this topic does not exist");
    }
    if (request.partition() < 0 || request.partition() >= partitions.size()) {
      return reject(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          "partition %s does not exist; the topic has partitions 0 to %s",
          request.partition(),
          partitions.size() - 1);
    }
    PartitionId partition = partitions.get(request.partition());
    PartitionState state = changes.image().requirePartition(partition);
    ReplicaAssignment current = ReplicaAssignment.of(state);
    if (request.replicas() == null && !current.isInProgress()) {
      return reject(
          ErrorCode.NO_REASSIGNMENT_IN_PROGRESS,
          "partition %s has no reassignment to cancel; its replicas are %s",
          request.partition(),
          state.replicas());
    }
    List<Integer> target = request.replicas() == null ? current.original() : request.replicas();
    Set<Integer> registeredBrokers = changes.image().brokers().keySet();
    if (target.isEmpty()
        || target.stream().anyMatch(Objects::isNull)
        || new HashSet<>(target).size() < target.size()
        || !registeredBrokers.containsAll(target)) {
      return reject(
          ErrorCode.INVALID_REPLICA_ASSIGNMENT,
          "partition %s cannot be assigned to %s; allowed: one or more of the registered brokers %s, each once",
          request.partition(),
          target,
          registeredBrokers);
    }
    if (target.size() > NewPartitions.MAX_REPLICATION_FACTOR) {
      return NewPartitions.rejectReplicationFactor(request.topic(), target.size());
    }
    for (int id : target) {
      NodeState.Mode mode = changes.image().nodes().stateOf(id).mode();
      if (mode != NodeState.Mode.ACTIVE && !state.replicas().contains(id)) {
        return reject(
            ErrorCode.INVALID_REPLICA_ASSIGNMENT,
            "partition %s cannot be assigned to %s: broker %s %s",
            request.partition(),
            target,
            id,
            mode == NodeState.Mode.DRAINING ? "is draining; activate it first" : "has no storage");
      }
    }
    if (target.stream().noneMatch(id -> changes.image().mayLead(id, request.topic()))) {
      return reject(
          ErrorCode.INVALID_REPLICA_ASSIGNMENT,
          "partition %s cannot be assigned to %s: these brokers cannot lead it, because they lack the dependency tidemark-services",
          request.partition(),
          target);
    }
    ReplicaAssignment targetAssignment = current.reassignTo(target).withPinned(true);
    changes.reelect(partition, (election, before) -> election.reassign(before, targetAssignment));
    return new Done(ErrorCode.NONE);
  }

  /** Allows automatic balancing to move the topic's partitions again. */
  public static ControllerResponse unpin(String topic, MetadataBatchBuilder changes) {
    List<PartitionId> partitions = changes.image().partitionsOf(topic);
    if (partitions.isEmpty()) {
      return reject(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "this topic does not exist");
    }
    for (PartitionId partition : partitions) {
      changes.reelect(
          partition,
          (election, state) ->
              election.reassign(state, ReplicaAssignment.of(state).withPinned(false)));
    }
    return new Done(ErrorCode.NONE);
  }
}
