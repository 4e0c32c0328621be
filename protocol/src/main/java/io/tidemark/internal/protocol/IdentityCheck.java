package io.tidemark.internal.protocol;

import java.util.Optional;

/** Decides whom a node or a client talks to. Any thread may call it. */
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
