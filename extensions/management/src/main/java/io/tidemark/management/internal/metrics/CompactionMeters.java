package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.partition.compaction.CompactionStatus;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import java.util.List;

/**
 * Registers Micrometer gauges for the number of this node's replicas whose log compaction has
 * failed, and for how long compaction is overdue. Operators can alert on them, because obsolete and
 * deleted values stay on disk until compaction succeeds.
 */
public final class CompactionMeters {
  private volatile long failedReplicas;
  private volatile double overdueSeconds;

  public CompactionMeters(MeterRegistry registry) {
    Gauge.builder("tidemark.compaction.failed", () -> failedReplicas)
        .description("Replicas on this node whose last pass of compaction has failed")
        .register(registry);
    Gauge.builder("tidemark.compaction.overdue", () -> overdueSeconds)
        .baseUnit("seconds")
        .description("Longest time for which a pass on this node has been overdue")
        .register(registry);
  }

  public void update(ClusterMonitor.Snapshot snapshot) {
    List<CompactionStatus> statuses =
        snapshot.view().ownReport().broker().replicas().stream()
            .map(ReplicaStatus::compaction)
            .toList();
    failedReplicas = statuses.stream().filter(it -> it.failure() != null).count();
    overdueSeconds = statuses.stream().mapToLong(CompactionStatus::overdueMs).max().orElse(0) / 1e3;
  }
}
