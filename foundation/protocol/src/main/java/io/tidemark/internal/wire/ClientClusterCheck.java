package io.tidemark.internal.wire;

import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.IdentityCheck.Rejection;
import io.tidemark.internal.protocol.NodeIdentity;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Binds a client to the first cluster that it connects to, so that a reused or mistyped address
 * cannot send its requests to a different cluster.
 *
 * <p>The client switches only to a successor, that is, a cluster that was created from the known
 * one by restoring a backup, or by an operator's forced recovery after most of the controller
 * quorum's voters were lost.
 */
public final class ClientClusterCheck {
  private NodeIdentity boundCluster = NodeIdentity.UNKNOWN;

  /**
   * Returns the check for a connection to one node.
   *
   * @param isBoundClusterGone whether no other node of the known cluster responds. While one does,
   *     a successor is rejected, because it may be only a restore drill
   */
  public IdentityCheck newConnectionCheck(BooleanSupplier isBoundClusterGone) {
    return new IdentityCheck() {
      @Override
      public NodeIdentity self() {
        return boundCluster();
      }

      @Override
      public Optional<Rejection> check(NodeIdentity node) {
        return checkAndBind(node, isBoundClusterGone);
      }
    };
  }

  private synchronized NodeIdentity boundCluster() {
    return boundCluster;
  }

  /**
   * Checks that a node belongs to the client's cluster or to an acceptable successor, and binds the
   * client to the node's cluster if so. Otherwise returns why the node is rejected.
   */
  private synchronized Optional<Rejection> checkAndBind(
      NodeIdentity node, BooleanSupplier isBoundClusterGone) {
    if (boundCluster.cluster() == null
        || node.hasSameClusterAndGeneration(boundCluster)
        || (node.isSameOrSuccessorOf(boundCluster) && isBoundClusterGone.getAsBoolean())) {
      boundCluster = node.forClient();
      return Optional.empty();
    }
    if (node.cluster() == null) {
      return Optional.of(new Rejection("the node has not joined a cluster yet", false));
    }
    String reason =
        "the node belongs to %s, but this client to %s; check the addresses, or create a new client";
    return Optional.of(
        new Rejection(
            reason.formatted(node.describeCluster(), boundCluster.describeCluster()),
            !node.isSameOrSuccessorOf(boundCluster)));
  }
}
