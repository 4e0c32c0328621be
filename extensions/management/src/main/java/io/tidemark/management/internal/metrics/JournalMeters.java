package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.entityjournal.JournalReplicaStatus;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replica.ReplicaStatus;
import io.tidemark.internal.replica.compaction.CompactionStatus;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.management.internal.status.NodeReport;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Registers Micrometer gauges for the space that the replicated journal of Akka Persistence
 * entities uses on this node: the bytes of deleted records that the last compaction pass left on
 * disk, the bytes of all other records, and the size of the in-memory index.
 */
public final class JournalMeters {
  private final Node node;
  private volatile long liveBytes;
  private volatile long deadBytes;

  public JournalMeters(MeterRegistry registry, Node node) {
    this.node = node;
    gauge(registry, "live", "bytes", "Records that the cleaner must keep", () -> liveBytes);
    gauge(
        registry, "dead", "bytes", "Deleted records that the last pass has left", () -> deadBytes);
    gauge(
        registry,
        "streams", /* unit= */ null,
        "Histories in the index",
        () -> sum(JournalReplicaStatus::streams));
    gauge(
        registry,
        "index",
        "bytes",
        "Heap of the index",
        () -> sum(JournalReplicaStatus::indexBytes));
  }

  private static void gauge(
      MeterRegistry registry,
      String name,
      @Nullable String unit,
      String text,
      Supplier<Number> value) {
    Gauge.builder("tidemark.journal." + name, value)
        .baseUnit(unit)
        .description(text)
        .register(registry);
  }

  /** Sums a value over this node's replicas of the journal's partitions. */
  private long sum(ToLongFunction<JournalReplicaStatus> part) {
    return node.standbys().status().stream()
        .mapToLong(
            replica ->
                replica.state() instanceof JournalReplicaStatus status
                    ? part.applyAsLong(status)
                    : 0)
        .sum();
  }

  public void update(ClusterMonitor.Snapshot snapshot) {
    NodeReport own = snapshot.view().peer(snapshot.view().self()).report();
    if (own != null) {
      List<PartitionId> journal = node.journals().partitions();
      List<CompactionStatus> all =
          own.broker().replicas().stream()
              .filter(it -> journal.contains(it.partition()))
              .map(ReplicaStatus::compaction)
              .toList();
      deadBytes = all.stream().mapToLong(CompactionStatus::deadBytes).sum();
      liveBytes = Math.max(0, all.stream().mapToLong(CompactionStatus::logBytes).sum() - deadBytes);
    }
  }
}
