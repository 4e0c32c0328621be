package io.tidemark.controller;

import java.util.UUID;

/** The storage directory of a quorum member. No method blocks. */
public interface MemberDirectory {
  /** The cluster of its data; null while it has none. */
  UUID clusterId();

  /** The generation of the quorum to which it belongs. */
  long generation();

  /** Stores a higher generation. {@link #generation} returns it when it is durable. */
  void adopt(long generation);

  /**
   * Stores a new ID and the generation, and restarts the node. Until then, {@link #generation} does
   * not change, because the old ID must never appear in the new generation.
   *
   * @param reason continues "The directory …"
   */
  void renew(long generation, String reason);
}
