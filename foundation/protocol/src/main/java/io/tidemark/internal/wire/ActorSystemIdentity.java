package io.tidemark.internal.wire;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.NodeIdentity;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The Akka extension that tells serializers and handshakes which cluster this actor system belongs
 * to, so that they can reject peers from other clusters. It uses the check of the Tidemark node
 * that runs in the system, or a {@link ClientClusterCheck} if there is no node.
 */
public final class ActorSystemIdentity implements Extension, IdentityCheck {
  private static final ExtensionId<ActorSystemIdentity> ID =
      ExtensionIds.typed(system -> new ActorSystemIdentity());

  private volatile IdentityCheck clientCheck;
  private volatile @Nullable IdentityCheck nodeCheck;

  private ActorSystemIdentity() {
    resetClientCheck();
  }

  public static ActorSystemIdentity get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Forgets the cluster that earlier clients were bound to, so that an actor system without a node
   * can connect to another cluster.
   */
  public void resetClientCheck() {
    clientCheck = new ClientClusterCheck().newConnectionCheck(() -> true);
  }

  /**
   * Installs the identity check of the node in this actor system, which replaces any earlier check.
   */
  public void setNodeCheck(IdentityCheck check) {
    nodeCheck = check;
  }

  /** Returns the node's identity check, or empty if no node has started in this actor system. */
  public Optional<IdentityCheck> nodeCheck() {
    return Optional.ofNullable(nodeCheck);
  }

  @Override
  public NodeIdentity self() {
    return nodeCheck == null ? clientCheck.self() : nodeCheck.self();
  }

  @Override
  public Optional<IdentityCheck.Rejection> check(NodeIdentity peer) {
    if (nodeCheck != null) {
      return nodeCheck.check(peer);
    }
    // A node without a cluster ID is harmless, because it can only respond that it is not ready.
    return peer.cluster() == null ? Optional.empty() : clientCheck.check(peer);
  }
}
