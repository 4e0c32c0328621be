package io.tidemark.management.internal.monitor;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FailoverHistory;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.management.internal.status.ClusterHistory;
import io.tidemark.management.internal.status.ClusterHistoryEvent;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.EntityFailoverEvent;
import io.tidemark.management.internal.status.GroupLag;
import io.tidemark.management.internal.status.GroupLagTracker;
import io.tidemark.management.internal.status.PartitionReport;
import io.tidemark.management.internal.status.diagnosis.ClusterStatusReport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Provides the cluster-wide status that one node's dashboard, metrics and {@code tidemark status}
 * show. This Akka extension is thread-safe.
 *
 * <p>It collects a report from every node, combines the reports with the local metadata, and
 * diagnoses problems. It needs no controller, so it also works during an outage. It polls every
 * five seconds, or proportionally less often if the cluster has more than a thousand partitions. A
 * request for the status also causes a poll, unless one is running or began within the last 300 ms.
 */
public final class ClusterMonitor implements Extension {
  private static final Duration TICK_INTERVAL = Duration.ofSeconds(5);

  /**
   * The polling period grows by one interval for each multiple of this many partitions. Reports
   * list every replica, so this keeps the cost of monitoring roughly constant.
   */
  private static final int PARTITIONS_PER_TICK = 1_000;

  private static final Duration MIN_POLL_INTERVAL = Duration.ofMillis(300);

  private static final ExtensionId<ClusterMonitor> ID = ExtensionIds.typed(ClusterMonitor::new);

  /**
   * The result of polling all nodes once: their reports, the lag of the consumer groups, and the
   * diagnosis.
   */
  public record Snapshot(ClusterView view, List<GroupLag> groups, ClusterStatusReport status) {}

  private final Node node;
  private final ReplicaProbe replicaProbe;
  private final Executor executor;
  private final UnreadRecordsProbe unreadRecordsProbe;
  private final SingleFlight<Snapshot> snapshot;
  private final GroupLagTracker lagTracker;
  private final List<Consumer<Snapshot>> listeners = new CopyOnWriteArrayList<>();
  private final ClusterHistory history = new ClusterHistory();
  private final Map<ClusterHistory.Kind, Long> changeCounts = new ConcurrentHashMap<>();

  /** The ID of the last known active controller, or -1 if none has been seen. */
  private int controllerId = -1;

  /** The offset in the metadata log after the last change that was added to the history. */
  private long nextMetadataOffset;

  /** The timer's ticks since the last periodic poll. Ticks never overlap, so no lock is needed. */
  private int ticksSincePoll;

  private ClusterMonitor(ActorSystem<?> system) {
    this.node = Node.of(Tidemark.get(system).system());
    long stalledAfterMs =
        system
            .settings()
            .config()
            .getDuration("tidemark.management.group-stalled-after")
            .toMillis();
    this.replicaProbe = new ReplicaProbe(system, node);
    this.executor = NodeReportServer.executorOf(system);
    this.unreadRecordsProbe = new UnreadRecordsProbe(node);
    this.lagTracker = new GroupLagTracker(stalledAfterMs, unreadRecordsProbe::lookUp);
    NodeReportCollector collector = new NodeReportCollector(system);
    node.addObserver(collector);
    this.snapshot =
        new SingleFlight<>(MIN_POLL_INTERVAL, () -> collector.collect().thenApply(this::diagnose));
    long processUid = akka.cluster.typed.Cluster.get(system).selfMember().uniqueAddress().longUid();
    var changeSubscriber =
        system.systemActorOf(
            ActorFailurePolicy.KEEP_RESTARTING.supervise(
                Behaviors.<MetadataChange>receiveMessage(
                    change -> {
                      handleMetadataChange(change, processUid);
                      return Behaviors.same();
                    })),
            "tidemark-history",
            DispatcherSelector.fromConfig("tidemark.blocking-dispatcher"));
    system
        .classicSystem()
        .getEventStream()
        .subscribe(Adapter.toClassic(changeSubscriber), MetadataChange.class);
    system
        .scheduler()
        .scheduleWithFixedDelay(
            Duration.ZERO,
            TICK_INTERVAL,
            FatalFailureMonitor.get(system).failNodeOnError(this::pollIfDue),
            system.executionContext());
  }

  /**
   * Polls the nodes if enough ticks of the timer have passed for the cluster's number of
   * partitions.
   */
  private void pollIfDue() {
    ticksSincePoll++;
    if (ticksSincePoll * PARTITIONS_PER_TICK >= node.broker().image().partitions().size()) {
      ticksSincePoll = 0;
      snapshot.get();
    }
  }

  /** Returns the actor system's monitor. The first call starts the periodic polling. */
  public static ClusterMonitor get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Returns a recent snapshot, without waiting for a controller or for nodes that are down. */
  public CompletionStage<Snapshot> snapshot() {
    return snapshot.get().copy();
  }

  /** Asks the replicas of one partition for their state, and adds the partition's events. */
  public CompletionStage<PartitionReport> describePartition(
      ClusterView view, PartitionId partition) {
    return replicaProbe
        .describe(view, partition)
        .thenApplyAsync(
            responses ->
                PartitionReport.of(
                    view, partition, responses, eventsOf(partition), System.currentTimeMillis()),
            executor);
  }

  private synchronized List<ClusterHistoryEvent> eventsOf(PartitionId partition) {
    return history.eventsOf(partition);
  }

  /** Registers a listener for all future snapshots, which are delivered one at a time. */
  public void addListener(Consumer<Snapshot> listener) {
    listeners.add(listener);
  }

  /** Removes a listener, which may still receive a snapshot that is being delivered. */
  public void removeListener(Consumer<Snapshot> listener) {
    listeners.remove(listener);
  }

  /** Returns how many changes of this kind occurred while this node was the active controller. */
  public long changeCount(ClusterHistory.Kind kind) {
    return changeCounts.getOrDefault(kind, 0L);
  }

  /**
   * Adds a metadata change to the history. Changes from before this process registered, or that it
   * has already seen, are skipped so that replaying the log does not present them as new.
   */
  private synchronized void handleMetadataChange(MetadataChange change, long processUid) {
    RegisteredBroker self = change.before().brokers().get(node.brokerId());
    if (self == null
        || self.incarnation().getLeastSignificantBits() != processUid
        || change.before().nextOffset() < nextMetadataOffset) {
      return;
    }
    nextMetadataOffset = change.after().nextOffset();
    for (ClusterHistory.Change event : ClusterHistory.changesIn(change)) {
      history.add(event, System.currentTimeMillis());
      if (node.status().isController()) {
        changeCounts.merge(event.kind(), 1L, Long::sum);
      }
    }
  }

  /**
   * Derives the consumer lag and the cluster's status from the nodes' reports, and passes the
   * result to the listeners.
   */
  private synchronized Snapshot diagnose(ClusterView view) {
    if (view.controller() >= 0 && view.controller() != controllerId) {
      controllerId = view.controller();
      history.add(
          new ClusterHistory.Change(ClusterHistory.Kind.CONTROLLER, controllerId),
          System.currentTimeMillis());
    }
    List<GroupLag> groups =
        lagTracker.update(view, TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
    unreadRecordsProbe.evictUnused();

    Snapshot result =
        new Snapshot(
            view, groups, ClusterStatusReport.of(view, groups, history, recentFailovers()));
    listeners.forEach(it -> it.accept(result));
    return result;
  }

  private List<EntityFailoverEvent> recentFailovers() {
    return FailoverHistory.of(node.system()).recent().stream()
        .map(
            failover ->
                new EntityFailoverEvent(
                    failover.at().toEpochMilli(),
                    failover.brokerId(),
                    failover.silent(),
                    failover.controllerId(),
                    failover.downtime().toMillis()))
        .toList();
  }
}
