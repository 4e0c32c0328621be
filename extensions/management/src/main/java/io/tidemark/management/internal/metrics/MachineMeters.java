package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.management.internal.status.MachineReplicaReport;
import io.tidemark.management.internal.status.NodeReport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Registers the Micrometer meters {@code tidemark.machines.*}, which describe the replicated state
 * machines on this node: their number, their commands and their timers. The values come from the
 * node's periodic status report, so a scrape never waits for a state machine.
 */
public final class MachineMeters {
  private final MeterRegistry registry;
  private final Map<Counter, ToLongFunction<MachinesStatus>> counters = new HashMap<>();
  private volatile List<MachineReplicaReport> replicas = List.of();

  public MachineMeters(MeterRegistry registry) {
    this.registry = registry;
    registerGauge(
        "machines",
        "State machines that this node leads",
        replica -> replica.leads() ? replica.state().machines() : 0);
    registerGauge(
        "machines.in.memory", "State machines in this node's heap", it -> it.state().inMemory());
    registerGauge(
        "machines.timers",
        "Timers that this node leads",
        replica -> replica.leads() ? replica.state().timers() : 0);
    registerGauge(
        "machines.parked", "Timers that fail on this leader", replica -> replica.state().parked());
    registerGauge(
        "machines.unavailable",
        "State machines that this node cannot serve",
        replica -> replica.state().unavailable());
    registerGauge(
        "machines.replicas.not.loaded",
        "Replicas that could not lead at once",
        replica -> replica.loaded() ? 0 : 1);
    registerCounter(
        "machines.commands", "Commands that this node has run", MachinesStatus::commands);
    registerCounter(
        "machines.commands.failed", "Commands that have failed", MachinesStatus::failedCommands);
    registerCounter(
        "machines.divergences",
        "Snapshots that differed from this node's state",
        MachinesStatus::divergences);
  }

  /** Registers a gauge that sums a value over this node's replicas. */
  private void registerGauge(
      String name, String description, ToLongFunction<MachineReplicaReport> value) {
    Gauge.builder("tidemark." + name, () -> replicas.stream().mapToLong(value).sum())
        .description(description)
        .register(registry);
  }

  private void registerCounter(
      String name, String description, ToLongFunction<MachinesStatus> value) {
    counters.put(
        Counter.builder("tidemark." + name).description(description).register(registry), value);
  }

  /**
   * Updates the meters from this node's latest report. The counters grow by each replica's increase
   * since the previous report, because a replica's counts restart at 0 when it reloads.
   */
  public synchronized void update(ClusterMonitor.Snapshot snapshot) {
    NodeReport ownReport = snapshot.view().ownReport();
    Map<PartitionId, MachinesStatus> previousStatuses = new HashMap<>();
    replicas.forEach(it -> previousStatuses.put(it.partition(), it.state()));
    replicas = ownReport.machines();
    for (MachineReplicaReport replica : ownReport.machines()) {
      MachinesStatus previous = previousStatuses.get(replica.partition());
      counters.forEach(
          (counter, value) -> {
            long currentCount = value.applyAsLong(replica.state());
            long previousCount = previous == null ? 0 : value.applyAsLong(previous);
            counter.increment(
                (double)
                    (currentCount >= previousCount ? currentCount - previousCount : currentCount));
          });
    }
  }
}
