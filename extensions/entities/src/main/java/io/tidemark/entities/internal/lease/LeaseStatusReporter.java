package io.tidemark.entities.internal.lease;

import io.tidemark.entities.internal.lease.FailoverEffect.Report;
import java.util.List;

/**
 * Produces the log messages that tell an operator why a node's sharded entities are paused, for
 * example because the controller quorum is unreachable, and when they resume. It also reports when
 * fast failover becomes active or inactive. The state is checked many times per second, so only
 * changes are reported, and pauses of less than a second (ten seconds at startup) are ignored.
 */
final class LeaseStatusReporter {
  /** Shorter waits for the first lease are not logged. */
  private static final long START_NANOS = 10_000_000_000L;

  private static final long PAUSE_NANOS = 1_000_000_000;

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

  void lease(boolean isValid, long now, List<FailoverEffect> out) {
    if (isValid) {
      if (!ran || pauseReported) {
        String message = "Entities run on node %s: the controller quorum has confirmed its session";
        out.add(new Report(false, message.formatted(brokerId)));
      }
      ran = true;
      pauseReported = false;
      pausedSince = now;
    } else if (!pauseReported && now - pausedSince >= (ran ? PAUSE_NANOS : START_NANOS)) {
      pauseReported = true;
      String message =
          "Entities wait on node %s: no controller quorum confirms its session. They"
              + " resume when this node can reach a majority of the voters";
      out.add(new Report(true, message.formatted(brokerId)));
    }
  }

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
      out.add(new Report(false, message.formatted(brokerId, plain)));
    } else if (!inactive && reportedInactive) {
      String message = "Fast failover is active on node %s, because all members have it now";
      out.add(new Report(false, message.formatted(brokerId)));
    }
    reportedInactive = inactive;
  }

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
      out.add(new Report(true, message.formatted(brokerId)));
    }
    reportedFallback = message;
  }
}
