package io.tidemark.failover.internal;

import io.tidemark.cluster.internal.FailoverHistory;
import io.tidemark.failover.internal.lease.FailoverDurationTracker;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.time.Instant;
import org.slf4j.Logger;

/**
 * Tells operators that a failed node's entities have moved to other nodes. It logs the cause and
 * the downtime, and adds both to the history that the metrics and the dashboard read.
 */
final class FailoverReporter {
  private static final Logger LOG = EscapingLogger.of(FailoverReporter.class);

  private FailoverReporter() {}

  static void report(FailoverDurationTracker.CompletedFailover failover, FailoverHistory history) {
    RegisteredBroker node = failover.broker();
    int controllerId = failover.controllerId();
    Duration downtime = Duration.ofNanos(failover.downtimeNanos());
    history.add(
        new FailoverHistory.Entry(
            Instant.now(),
            node.id(),
            node.address(),
            failover.wasUnresponsive(),
            controllerId,
            downtime));
    String unresponsiveCause =
        node.fenced() ? "its heartbeats stopped" : "another node could not reach it";
    LOG.warn(
        "Node {} ({}) was fenced by {}, because {}. Its entities were unavailable for {} ms, and start on"
            + " other nodes now",
        node.id(),
        node.address(),
        controllerId < 0 ? "the controller" : "the controller on node " + controllerId,
        failover.wasUnresponsive() ? unresponsiveCause : "its process exited",
        downtime.toMillis());
  }
}
