package io.tidemark.internal.protocol;

import java.util.Optional;

/**
 * Decides whether a peer belongs to the same cluster as this node or client. It prevents data from
 * being exchanged with another cluster, for example after an address was reused or a disk was
 * cloned. Implementations are thread-safe.
 */
public interface IdentityCheck {
  /**
   * @param reason a clause that names the other side, and says what to do
   * @param lasts false if the other side may be accepted soon, without an operator
   */
  record Rejection(String reason, boolean lasts) {}

  NodeIdentity self();

  /** Empty if the other side belongs to the same cluster. */
  Optional<Rejection> check(NodeIdentity peer);
}
