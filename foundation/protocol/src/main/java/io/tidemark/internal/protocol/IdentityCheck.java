package io.tidemark.internal.protocol;

import java.util.Optional;

/**
 * Decides whether a peer belongs to the same cluster as this node or client. It prevents data from
 * being exchanged with another cluster, for example after an address was reused or a disk was
 * cloned. Implementations are thread-safe.
 */
public interface IdentityCheck {
  /**
   * The reason why a peer is not accepted.
   *
   * @param reason a clause for an error message, which names the peer and says what to do
   * @param isPermanent false if the peer may be accepted soon without an operator's help
   */
  record Rejection(String reason, boolean isPermanent) {}

  /** Returns the identity that this node or client presents to its peers. */
  NodeIdentity self();

  /**
   * Checks a peer's identity. Returns why it is rejected, or empty if it belongs to this cluster.
   */
  Optional<Rejection> check(NodeIdentity peer);
}
