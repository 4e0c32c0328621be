package io.tidemark.internal.broker.actor;

import io.tidemark.internal.broker.BrokerEffect;
import io.tidemark.internal.broker.access.BrokerStatus;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.partition.ReplicaStatus;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Collects what the broker's actor needs only for monitoring: recent log lines, the current
 * controller and voters, and the number of truncated records. Keeping these parts of {@link
 * BrokerStatus} here keeps them out of the broker's decision logic.
 */
final class BrokerStatusCollector {
  private static final int MAX_NOTICES = 50;

  private final Deque<BrokerStatus.Notice> notices = new ArrayDeque<>();
  private List<Voter> voters = List.of();
  private int controller = -1;
  private long truncatedRecords;

  void recordTruncation(long records) {
    truncatedRecords += records;
  }

  void setController(int leader) {
    controller = leader;
  }

  void setVoters(List<Voter> newVoters) {
    voters = newVoters;
  }

  /** Adds a log line to the broker's recent events, unless it is meant only for the log. */
  void recordReport(BrokerEffect.Report report, long timeMs) {
    if (!report.inHistory()) {
      return;
    }
    if (notices.size() == MAX_NOTICES) {
      notices.removeFirst();
    }
    notices.add(new BrokerStatus.Notice(timeMs, report.isError(), report.message()));
  }

  BrokerStatus status(List<ReplicaStatus> replicas, long maxFollowerLagMs) {
    return new BrokerStatus(
        controller, voters, replicas, List.copyOf(notices), truncatedRecords, maxFollowerLagMs);
  }
}
