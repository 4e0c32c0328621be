package io.tidemark.failover.internal.lease;

/**
 * Says whether Tidemark's controller quorum or the application's downing provider, usually the
 * split-brain resolver, downs failed members of the Akka cluster.
 *
 * <p>The quorum can safely decide only if every member pauses its entities when its lease, a
 * time-limited permission from the quorum, expires. A member that runs without fast failover, for
 * example during a rolling deployment, does not do so.
 */
public enum DowningRule {
  /** All members have fast failover. The controller quorum decides, and entities need the lease. */
  QUORUM,

  /**
   * The first member without fast failover is joining, or the last one is leaving, so other members
   * may follow either of the other rules. The application's downing provider decides, but entities
   * need the lease, and only a side with the lease survives a network partition.
   */
  TRANSITION,

  /**
   * A member without fast failover is up. The application's downing provider decides, and no lease
   * is needed.
   */
  PROVIDER
}
