package io.tidemark.internal.wire;

import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.IdentityCheck.Rejection;
import io.tidemark.internal.protocol.NodeIdentity;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The cluster of a client: the first one that it meets. Later, it changes only to a successor,
 * which a forced recovery or a restore has made of that cluster.
 */
public final class ClientClusterCheck {
  private NodeIdentity known = NodeIdentity.UNKNOWN;

  /**
   * @param isGone whether no other node answers for the known cluster. Until then, a successor may
   *     be a rehearsal
   */
  public IdentityCheck checking(BooleanSupplier isGone) {
    return new IdentityCheck() {
      @Override
      public NodeIdentity self() {
        return known();
      }

      @Override
      public Optional<Rejection> check(NodeIdentity node) {
        return meet(node, isGone);
      }
    };
  }

  private synchronized NodeIdentity known() {
    return known;
  }

  private synchronized Optional<Rejection> meet(NodeIdentity node, BooleanSupplier isGone) {
    if (known.cluster() == null
        || node.hasHistoryOf(known)
        || (node.continues(known) && isGone.getAsBoolean())) {
      known = node.forClient();
      return Optional.empty();
    }
    if (node.cluster() == null) {
      return Optional.of(new Rejection("the node has not joined a cluster yet", false));
    }
    String reason =
        "the node belongs to %s, but this client to %s; check the addresses, or create a new client";
    return Optional.of(
        new Rejection(reason.formatted(node.history(), known.history()), !node.continues(known)));
  }
}
