package io.tidemark.management;

import akka.Done;
import akka.annotation.ApiMayChange;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.tidemark.client.internal.metrics.ClientMetrics;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FailoverHistory;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.management.internal.metrics.CertificateMeters;
import io.tidemark.management.internal.metrics.ClientMeters;
import io.tidemark.management.internal.metrics.CompactionMeters;
import io.tidemark.management.internal.metrics.JournalMeters;
import io.tidemark.management.internal.metrics.LagMeters;
import io.tidemark.management.internal.metrics.MachineMeters;
import io.tidemark.management.internal.metrics.ProblemMeters;
import io.tidemark.management.internal.metrics.RequestMeters;
import io.tidemark.management.internal.metrics.ResourceLimitMeters;
import io.tidemark.management.internal.metrics.StorageMeters;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.management.internal.status.ClusterHealth;
import io.tidemark.management.internal.status.ClusterHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Reports a node's metrics to Micrometer. Their names start with {@code tidemark.}, and {@code
 * docs/monitoring.md} lists them. This class is thread-safe.
 *
 * <pre>{@code
 * new TidemarkMetrics(Tidemark.get(system)).bindTo(registry);
 * }</pre>
 *
 * <p>In gauges such as {@code tidemark.partitions}, each node counts the partitions that it leads.
 * The active controller also counts the partitions without a leader, and is the only node that
 * counts the brokers. To obtain the cluster's totals, sum these gauges over all nodes.
 */
@ApiMayChange
public final class TidemarkMetrics implements MeterBinder {
  private final Node node;
  private final ClusterMonitor monitor;
  private final MemoryBudget memory;
  private final List<MeterRegistry> registries = new ArrayList<>();
  private final List<Consumer<ClusterMonitor.Snapshot>> meterUpdaters = new ArrayList<>();
  private final Consumer<ClusterMonitor.Snapshot> listener = this::update;

  /** Creates the metrics for a node. Nothing is reported until you call {@link #bindTo}. */
  public TidemarkMetrics(Tidemark node) {
    this.node = Node.of(node.system());
    this.memory = MemoryBudgetExtension.of(node.system());
    this.monitor = ClusterMonitor.get(node.system());
  }

  /**
   * Registers the meters and keeps them up to date. If several nodes run in one JVM, each needs its
   * own registry.
   */
  @Override
  public synchronized void bindTo(MeterRegistry registry) {
    if (registries.isEmpty()) {
      monitor.addListener(listener);
    }
    registries.add(registry);
    bindNode(registry);
    bindCluster(registry);
    bindEvents(registry);
    bindFailovers(registry);
    meterUpdaters.add(new ProblemMeters(registry)::update);
    meterUpdaters.add(new LagMeters(registry)::update);
    meterUpdaters.add(new CompactionMeters(registry)::update);
    meterUpdaters.add(new JournalMeters(registry, node)::update);
    meterUpdaters.add(new MachineMeters(registry)::update);
    ResourceLimitMeters limits = new ResourceLimitMeters(registry, node, memory);
    meterUpdaters.add(snapshot -> limits.update());
    RequestMeters requests = new RequestMeters(registry, node);
    meterUpdaters.add(snapshot -> requests.update());
    CertificateMeters.bind(registry, node);
    StorageMeters storage = new StorageMeters(registry, node.storage());
    meterUpdaters.add(snapshot -> storage.update());
    ClientMeters clients = new ClientMeters(registry, ClientMetrics.get(node.system()));
    meterUpdaters.add(snapshot -> clients.update());
  }

  /**
   * Stops the updates, and removes all meters whose names start with {@code tidemark.} from the
   * bound registries. Calling it again has no further effect.
   *
   * @return a stage that completes when the meters have been removed
   */
  public synchronized CompletionStage<Done> stop() {
    monitor.removeListener(listener);
    meterUpdaters.clear();
    for (MeterRegistry registry : registries) {
      registry.getMeters().stream()
          .filter(meter -> meter.getId().getName().startsWith("tidemark."))
          .forEach(registry::remove);
    }
    registries.clear();
    return CompletableFuture.completedFuture(Done.done());
  }

  /**
   * Updates the meters from the latest monitoring data. It is synchronized, because an update that
   * overlaps with {@link #stop} would register meters again.
   */
  private synchronized void update(ClusterMonitor.Snapshot snapshot) {
    meterUpdaters.forEach(update -> update.accept(snapshot));
  }

  private void bindNode(MeterRegistry registry) {
    registerGauge(
        registry,
        "feature.level",
        "The cluster's feature level",
        self -> self.broker().image().features().level().number());
    Gauge.builder("tidemark.feature.level.supported", BuildVersion.CURRENT, BuildVersion::maxLevel)
        .description("The highest feature level of this node's version")
        .tag("version", BuildVersion.CURRENT.version())
        .register(registry);
    registerGauge(
        registry,
        "ready",
        "1 when the controller has accepted this node",
        self -> self.status().isReady() ? 1 : 0);
    registerGauge(
        registry,
        "controller.active",
        "1 on the active controller",
        self -> self.status().isController() ? 1 : 0);
    registerGauge(
        registry,
        "backup.age.seconds",
        "Age of the last complete backup; NaN while backups are off",
        self -> {
          long ageMs = self.broker().image().backups().status().ageMs(System.currentTimeMillis());
          return ageMs < 0 ? Double.NaN : ageMs / 1_000.0;
        });
    registerGauge(
        registry,
        "voter.awaiting.promotion",
        "1 while this node is meant to vote, but cannot",
        self -> self.status().isPendingVoter() ? 1 : 0);
    registerGauge(
        registry,
        "voters.available",
        "Voters that run with the directory that has their vote",
        self -> self.status().isController() ? self.status().countAvailableVoters() : 0);
    registerGauge(
        registry,
        "partitions.reassigning",
        "Partitions whose replicas move",
        self ->
            self.status().isController()
                ? ClusterHealth.countReassigningPartitions(self.broker().image())
                : 0);
    registerGauge(
        registry,
        "leaders",
        "Partitions that this node leads",
        self -> ClusterHealth.countPartitionsLedBy(self.brokerId(), self.broker().image()));
    registerGauge(
        registry,
        "replicas",
        "Replicas on this node",
        self -> ClusterHealth.countReplicasOn(self.brokerId(), self.broker().image()));
  }

  private void bindCluster(MeterRegistry registry) {
    registerControllerGauge(registry, "brokers", "Registered brokers", ClusterHealth::brokers);
    registerControllerGauge(
        registry, "brokers.fenced", "Registered brokers that are down", ClusterHealth::fenced);
    registerPartitionGauge(registry, "partitions", "Partitions", ClusterHealth::partitions);
    registerPartitionGauge(
        registry, "partitions.offline", "Partitions without a leader", ClusterHealth::offline);
    registerPartitionGauge(
        registry,
        "partitions.under.replicated",
        "Partitions with replicas that are not in sync",
        ClusterHealth::underReplicated);
    registerPartitionGauge(
        registry,
        "partitions.under.min.isr",
        "Partitions with too few replicas in sync: they reject writes with acks = all",
        ClusterHealth::underMinIsr);
  }

  /**
   * Registers a gauge over the partitions that this node leads. On the active controller, it also
   * covers the partitions without a leader.
   */
  private void registerPartitionGauge(
      MeterRegistry registry,
      String name,
      String description,
      ToLongFunction<ClusterHealth> value) {
    registerGauge(
        registry,
        name,
        description,
        self ->
            value.applyAsLong(
                ClusterHealth.of(
                    self.broker().image(),
                    leader ->
                        leader == PartitionState.NO_LEADER
                            ? self.status().isController()
                            : leader == self.brokerId())));
  }

  /**
   * Registers a gauge that has the whole cluster's value on the active controller, and 0 on the
   * other nodes.
   */
  private void registerControllerGauge(
      MeterRegistry registry,
      String name,
      String description,
      ToLongFunction<ClusterHealth> value) {
    registerGauge(
        registry,
        name,
        description,
        self ->
            self.status().isController()
                ? value.applyAsLong(ClusterHealth.of(self.broker().image()))
                : 0);
  }

  private void registerGauge(
      MeterRegistry registry, String name, String description, ToDoubleFunction<Node> value) {
    Gauge.builder("tidemark." + name, node, value).description(description).register(registry);
  }

  private void bindEvents(MeterRegistry registry) {
    registerEventCounter(
        registry,
        "leader.elections",
        "Leader elections",
        ClusterHistory.Kind.ELECTED,
        ClusterHistory.Kind.ELECTED_UNCLEANLY);
    registerEventCounter(
        registry,
        "leader.elections.unclean",
        "Elections of leaders that may lack acknowledged records",
        ClusterHistory.Kind.ELECTED_UNCLEANLY);
    registerEventCounter(
        registry, "isr.shrinks", "Replicas that left the ISR", ClusterHistory.Kind.ISR_SHRANK);
    registerEventCounter(
        registry, "isr.expands", "Replicas that joined the ISR", ClusterHistory.Kind.ISR_EXPANDED);
  }

  /**
   * Registers a counter of the metadata changes of these kinds that occur while this node is the
   * active controller.
   */
  private void registerEventCounter(
      MeterRegistry registry, String name, String description, ClusterHistory.Kind... kinds) {
    FunctionCounter.builder(
            "tidemark." + name, monitor, it -> Stream.of(kinds).mapToLong(it::changeCount).sum())
        .description(description)
        .register(registry);
  }

  /**
   * Registers the meters for entity failovers. Every surviving node reports the same failover, so
   * aggregate these meters across nodes by maximum, not by sum.
   */
  private void bindFailovers(MeterRegistry registry) {
    FunctionTimer.builder(
            "tidemark.entities.failovers",
            FailoverHistory.of(node.system()),
            FailoverHistory::count,
            history -> history.totalDowntime().toNanos(),
            TimeUnit.NANOSECONDS)
        .description("Failovers of entities, and how long the entities were unavailable")
        .register(registry);
    registerLastFailoverGauge(
        registry, "broker", "The node that was fenced", FailoverHistory.Entry::brokerId);
    registerLastFailoverGauge(
        registry, "controller", "The node that decided", FailoverHistory.Entry::controllerId);
    registerLastFailoverGauge(
        registry,
        "downtime.seconds",
        "Time without the entities",
        failover -> failover.downtime().toMillis() / 1e3);
  }

  /**
   * Registers a gauge that describes the most recent entity failover, and is NaN until there has
   * been one.
   */
  private void registerLastFailoverGauge(
      MeterRegistry registry,
      String name,
      String description,
      ToDoubleFunction<FailoverHistory.Entry> value) {
    registerGauge(
        registry,
        "entities.last.failover." + name,
        description + " in the last failover",
        self ->
            FailoverHistory.of(self.system()).recent().stream()
                .mapToDouble(value)
                .findFirst()
                .orElse(Double.NaN));
  }
}
