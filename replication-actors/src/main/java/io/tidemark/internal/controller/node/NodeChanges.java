package io.tidemark.internal.controller.node;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.controller.decision.ReplicaAssignment;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.NodeState.Mode;
import io.tidemark.internal.protocol.metadata.NodeState.Vote;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Records a node's administrative state in the metadata: whether an operator is draining it
 * (emptying it before removal), whether it was deliberately removed as a voter, and how full its
 * disk is. {@code SelfHealing} later moves replicas and changes voters according to this state.
 */
public final class NodeChanges {
  private NodeChanges() {}

  /**
   * Marks a broker as draining, so that its replicas move to other brokers. The request is rejected
   * if too few brokers would be left for one of its partitions.
   */
  public static ControllerResponse drain(int brokerId, MetadataBatchBuilder changes) {
    MetadataImage image = changes.image();
    long otherBrokerCount =
        image.activeBrokers().stream().filter(it -> it.id() != brokerId).count();
    for (PartitionId partition : image.partitionsOn(brokerId)) {
      List<Integer> target = ReplicaAssignment.of(image.requirePartition(partition)).target();
      int minReplicas =
          image.replicaCountOf(partition).minReplicasAfterDrain(image.requirePartition(partition));
      if (target.contains(brokerId) && minReplicas > otherBrokerCount) {
        return reject(
            ErrorCode.INVALID_REPLICA_ASSIGNMENT,
            "node %s cannot be drained: %s has %s replicas, but only %s active nodes would be left; add a node first",
            brokerId,
            image.nameOf(partition),
            target.size(),
            otherBrokerCount);
      }
    }
    return setMode(brokerId, Mode.DRAINING, changes);
  }

  /**
   * Sets whether a broker is active or draining, and forgets that an operator has removed it as a
   * voter. A broker without storage is rejected.
   */
  public static ControllerResponse setMode(int brokerId, Mode mode, MetadataBatchBuilder changes) {
    if (changes.image().nodes().stateOf(brokerId).mode() == Mode.NO_STORAGE) {
      return reject(
          ErrorCode.INVALID_REQUEST,
          "node %s has no storage, so it has no replicas; you can stop it at any time",
          brokerId);
    }
    return change(brokerId, node -> withoutVoterRemoval(node).with(mode), changes);
  }

  /**
   * Notes an operator's request to add or remove a voter, so that the controller does not undo a
   * removal by adding a voter automatically.
   */
  public static MetadataDecision recordVoterIntent(int brokerId, boolean isRemoved) {
    return changes ->
        change(
            brokerId,
            node -> isRemoved ? node.with(Vote.REMOVED) : withoutVoterRemoval(node),
            changes);
  }

  private static NodeState withoutVoterRemoval(NodeState node) {
    return node.vote() == Vote.REMOVED ? node.with(Vote.USUAL) : node;
  }

  /**
   * Applies a change to a node's administrative state, or returns a rejection if the node is not
   * registered.
   */
  public static ControllerResponse change(
      int brokerId, UnaryOperator<NodeState> change, MetadataBatchBuilder changes) {
    if (!changes.image().brokers().containsKey(brokerId)) {
      return reject(ErrorCode.BROKER_ID_NOT_REGISTERED, "node %s is not registered", brokerId);
    }
    changes.changeNode(brokerId, change);
    return new ControllerResponse.Done(ErrorCode.NONE);
  }
}
