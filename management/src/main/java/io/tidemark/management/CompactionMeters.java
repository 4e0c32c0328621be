package io.tidemark.management;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tidemark.management.status.NodeReport;
import io.tidemark.management.watch.ClusterWatch;
import io.tidemark.replica.CompactionStatus;
import io.tidemark.replica.ReplicaStatus;
import java.util.List;

/** Failed and overdue compaction of a node's replicas. */
final class CompactionMeters {
  private volatile long failed;
  private volatile double overdueSeconds;

  CompactionMeters(MeterRegistry registry) {
    Gauge.builder("tidemark.compaction.failed", () -> failed)
        .description("Replicas on this node whose last pass of compaction has failed")
        .register(registry);
    Gauge.builder("tidemark.compaction.overdue", () -> overdueSeconds)
        .baseUnit("seconds")
        .description("Longest time for which a pass on this node has been overdue")
        .register(registry);
  }

  void update(ClusterWatch.Snapshot snapshot) {
    NodeReport own = snapshot.view().peer(snapshot.view().self()).report();
    if (own != null) {
      List<CompactionStatus> all =
          own.broker().replicas().stream().map(ReplicaStatus::compaction).toList();
      failed = all.stream().filter(it -> it.failure() != null).count();
      overdueSeconds = all.stream().mapToLong(CompactionStatus::overdueMs).max().orElse(0) / 1e3;
    }
  }
}
