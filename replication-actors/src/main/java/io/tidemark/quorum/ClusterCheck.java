package io.tidemark.quorum;

import io.tidemark.protocol.QuorumMessage.HelloResponse;
import java.util.UUID;
import java.util.function.Supplier;

/** Keeps the metadata logs of two clusters apart, as the cluster ID does in KIP-595. */
public final class ClusterCheck {
  /** What becomes of the answer to a hello. */
  public enum Verdict {
    /** The quorum gets it. */
    ACCEPT,
    /** The quorum must not get it: it would force its own epoch on the other cluster. */
    IGNORE,
    /**
     * Only the broker learns of this leader. It is rejected there, and tells the application why.
     */
    FOREIGN_LEADER
  }

  private final Supplier<UUID> own;

  /**
   * @param own returns the cluster of this node's directory; null while it has none
   */
  public ClusterCheck(Supplier<UUID> own) {
    this.own = own;
  }

  /** Whether a sender belongs to another cluster. A new directory belongs to none yet. */
  public boolean isForeign(UUID ofSender) {
    UUID cluster = own.get();
    return cluster != null && ofSender != null && !cluster.equals(ofSender);
  }

  public Verdict check(HelloResponse hello, UUID ofSender) {
    if (!isForeign(ofSender)) {
      return Verdict.ACCEPT;
    }
    return hello.leaderId() == hello.id() ? Verdict.FOREIGN_LEADER : Verdict.IGNORE;
  }
}
