package io.tidemark.entities.internal.lease;

import static java.util.concurrent.TimeUnit.SECONDS;
import io.tidemark.entities.internal.lease.FailoverEffect.Report;
import java.util.List;

/**
 * Produces the log messages that tell an operator why a node's sharded entities are paused, for
 * example because the controller quorum is unreachable, and when they resume. It also reports when
 * fast failover becomes active or inactive. The state is checked many times per second, so only
 * changes are reported, and pauses of less than a second (ten seconds at startup) are ignored.
 */
final class LeaseStatusReporter {
  /** How long a starting node may wait for its first lease before that is logged. */
  private static final long START_NANOS = SECONDS.toNanos(10);

  /** How long a node may be without its lease before that is logged. */
  private static final long PAUSE_NANOS = SECONDS.toNanos(1);

  private final int brokerId;
  private boolean ran;
  private long pausedSince;
  private boolean pauseReported;
  private String reportedFallback = "";
  private boolean reportedInactive;

  LeaseStatusReporter(int brokerId, long now) {
    this.brokerId = brokerId;
    this.pausedSince = now;
  }

  /** Adds a log message if entities have started or resumed, or if they have been without a lease for too long. */
  void lease(boolean isValid, long now, List<FailoverEffect> out) {
    if (isValid) {
      if (!ran || pauseReported) {
        String message = "Entities run on node %s: the controller quorum has confirmed its session";
        out.add(Report.info( message.formatted(brokerId)));
      }
      ran = true;
      pauseReported = false;
      pausedSince = now;
    } else if (!pauseReported && now - pausedSince >= (ran ? PAUSE_NANOS : START_NANOS)) {
      pauseReported = true;
      String message =
          "Entities wait on node %s: no controller quorum confirms its session. They"
              + " resume when this node can reach a majority of the voters";
      out.add(Report.warning( message.formatted(brokerId)));
    }
  }

  /** Adds a log message if fast failover has become inactive because some members lack it, or has become active again. */
  void rule(DowningRule rule, ClusterMembershipView cluster, List<FailoverEffect> out) {
    boolean inactive = rule != DowningRule.QUORUM;
    if (inactive && !reportedInactive) {
      List<String> plain =
          cluster.others().stream()
              .filter(it -> cluster.plain().containsKey(it.uid()))
              .map(OtherMember::address)
              .toList();
      String message =
          "Fast failover is inactive on node %s, because the members %s do not include entity-failover.conf. The application's downing provider decides until all members do";
      out.add(Report.info( message.formatted(brokerId, plain)));
    } else if (!inactive && reportedInactive) {
      String message = "Fast failover is active on node %s, because all members have it now";
      out.add(Report.info( message.formatted(brokerId)));
    }
    reportedInactive = inactive;
  }

  /** Adds a warning if the keep-majority fallback has begun to pause this node's entities, or to run them without a controller quorum. */
  void fallback(KeepMajorityFallback fallback, long now, List<FailoverEffect> out) {
    String message = "";
    if (fallback.blocks()) {
      message =
          "Entities wait on node %s: most members of the Akka cluster are unreachable, and"
              + " may run them. Restore the network. If these members are gone, restart the"
              + " remaining nodes";
    } else if (fallback.runsUntil() > now) {
      message =
          "Entities continue on node %s without a controller quorum, because it reaches most members. Failover is now as slow and as safe as Akka's own. Start the missing voters";
    }
    if (!message.isEmpty() && !message.equals(reportedFallback)) {
      out.add(Report.warning( message.formatted(brokerId)));
    }
    reportedFallback = message;
  }
}
