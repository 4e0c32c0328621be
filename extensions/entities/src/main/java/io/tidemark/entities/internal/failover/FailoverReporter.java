package io.tidemark.entities.internal.failover;

import io.tidemark.cluster.internal.FailoverHistory;
import io.tidemark.entities.internal.lease.FailoverDurationTracker;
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

  static void report(FailoverDurationTracker.Measured measured, FailoverHistory failovers) {
    RegisteredBroker node = measured.broker();
    int controller = measured.controllerId();
    Duration downtime = Duration.ofNanos(measured.downtimeNanos());
    failovers.add(
        new FailoverHistory.Entry(
            Instant.now(), node.id(), node.address(), measured.silent(), controller, downtime));
    String silence = node.fenced() ? "its heartbeats stopped" : "another node could not reach it";
    LOG.warn(
        "Node {} ({}) was fenced by {}, because {}. Its entities were unavailable for {} ms, and start on"
            + " other nodes now",
        node.id(),
        node.address(),
        controller < 0 ? "the controller" : "the controller on node " + controller,
        measured.silent() ? silence : "its process exited",
        downtime.toMillis());
  }
}
