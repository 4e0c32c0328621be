package io.tidemark.entities.internal.lease;

/**
 * Says who downs failed members. A <em>plain member</em> is a member of the Akka cluster without
 * fast failover. It holds no lease, so the controller quorum cannot stop its entities.
 */
public enum DowningRule {
  /** All members have fast failover. The controller quorum decides, and entities need the lease. */
  QUORUM,

  /**
   * The first plain member is joining, or the last one is leaving, so other members may follow
   * either of the other rules. The application's downing provider decides, but entities need the
   * lease, and only a side with the lease survives a network partition.
   */
  TRANSITION,

  /** A plain member is up. The application's downing provider decides, and no lease is needed. */
  PROVIDER
}
