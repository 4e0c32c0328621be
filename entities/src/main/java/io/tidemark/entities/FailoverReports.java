package io.tidemark.entities;

import io.tidemark.cluster.internal.FailoverLog;
import io.tidemark.metadata.Broker;
import java.time.Duration;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports fail-overs to the log, and to metrics and dashboards. */
final class FailoverReports {
  private static final Logger LOG = LoggerFactory.getLogger(FailoverReports.class);

  private FailoverReports() {}

  static void report(FailoverTimes.Measured measured, FailoverLog failovers) {
    Broker node = measured.broker();
    int controller = measured.controllerId();
    Duration downtime = Duration.ofNanos(measured.downtimeNanos());
    failovers.add(
        new FailoverLog.Entry(
            Instant.now(), node.id(), node.address(), measured.silent(), controller, downtime));
    String silence = node.fenced() ? "it was silent" : "another node could not reach it";
    LOG.warn(
        "Node {} ({}) was fenced by {}, because {}. Its entities were away for {} ms, and start on"
            + " other nodes now",
        node.id(),
        node.address(),
        controller < 0 ? "the controller" : "the controller on node " + controller,
        measured.silent() ? silence : "its process ended",
        downtime.toMillis());
  }
}
