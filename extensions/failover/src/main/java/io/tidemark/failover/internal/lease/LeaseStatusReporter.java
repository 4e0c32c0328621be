package io.tidemark.failover.internal.lease;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.failover.internal.lease.FailoverEffect.Report;
import java.util.List;

/**
 * Produces the log messages that tell an operator why a node's sharded entities are paused, for
 * example because the controller quorum is unreachable, and when they resume. It also reports when
 * fast failover becomes active or inactive. The state is checked many times per second, so only
 * changes are reported, and pauses of less than a second (ten seconds at startup) are ignored.
 */
final class LeaseStatusReporter {
  /** How long a starting node may wait for its first lease before that is logged. */
  private static final long STARTUP_GRACE_NANOS = SECONDS.toNanos(10);

  /** How long a node may be without its lease before that is logged. */
  private static final long PAUSE_GRACE_NANOS = SECONDS.toNanos(1);

  private final int brokerId;
  private boolean hasHadLease;
  private long pausedSinceNanos;
  private boolean pauseReported;
  private String reportedFallback = "";
  private boolean reportedInactive;

  LeaseStatusReporter(int brokerId, long nowNanos) {
    this.brokerId = brokerId;
    this.pausedSinceNanos = nowNanos;
  }

  /**
   * Adds a log message if entities have started or resumed, or if they have been without a lease
   * for too long.
   */
  void reportLease(boolean isValid, long nowNanos, List<FailoverEffect> effects) {
    if (isValid) {
      if (!hasHadLease || pauseReported) {
        String message = "Entities run on node %s: the controller quorum has confirmed its session";
        effects.add(Report.info(message.formatted(brokerId)));
      }
      hasHadLease = true;
      pauseReported = false;
      pausedSinceNanos = nowNanos;
    } else if (!pauseReported
        && nowNanos - pausedSinceNanos >= (hasHadLease ? PAUSE_GRACE_NANOS : STARTUP_GRACE_NANOS)) {
      pauseReported = true;
      String message =
          "Entities wait on node %s: no controller quorum confirms its session. They"
              + " resume when this node can reach a majority of the voters";
      effects.add(Report.warning(message.formatted(brokerId)));
    }
  }

  /**
   * Adds a log message if fast failover has become inactive because some members lack it, or has
   * become active again.
   */
  void reportDowningRule(
      DowningRule rule, ClusterMembershipView cluster, List<FailoverEffect> effects) {
    boolean inactive = rule != DowningRule.QUORUM;
    if (inactive && !reportedInactive) {
      List<String> withoutFastFailover =
          cluster.others().stream()
              .filter(it -> cluster.withoutFastFailover().containsKey(it.uid()))
              .map(OtherMember::address)
              .toList();
      String message =
          "Fast failover is inactive on node %s, because the members %s do not include tidemark-failover.conf. The application's downing provider decides until all members do";
      effects.add(Report.info(message.formatted(brokerId, withoutFastFailover)));
    } else if (!inactive && reportedInactive) {
      String message = "Fast failover is active on node %s, because all members have it now";
      effects.add(Report.info(message.formatted(brokerId)));
    }
    reportedInactive = inactive;
  }

  /**
   * Adds a warning if the keep-majority fallback has begun to pause this node's entities, or to run
   * them without a controller quorum.
   */
  void reportFallback(KeepMajorityFallback fallback, long nowNanos, List<FailoverEffect> effects) {
    String message = "";
    if (fallback.mustPauseEntities()) {
      message =
          "Entities wait on node %s: most members of the Akka cluster are unreachable, and"
              + " may run them. Restore the network. If these members are gone, restart the"
              + " remaining nodes";
    } else if (fallback.runsWithoutLeaseUntilNanos() > nowNanos) {
      message =
          "Entities continue on node %s without a controller quorum, because it reaches most members. Failover is now as slow and as safe as Akka's own. Start the missing voters";
    }
    if (!message.isEmpty() && !message.equals(reportedFallback)) {
      effects.add(Report.warning(message.formatted(brokerId)));
    }
    reportedFallback = message;
  }
}
