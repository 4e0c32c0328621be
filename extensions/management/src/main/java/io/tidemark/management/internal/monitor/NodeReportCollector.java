package io.tidemark.management.internal.monitor;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.NodeObserver;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.NodeObservation;
import io.tidemark.management.internal.status.NodeObservation.Contact;
import io.tidemark.management.internal.status.NodeReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Asks every node for a report on its replicas, disk, consumer groups and state machines, and
 * combines the responses into the {@link ClusterView} on which the dashboard and the metrics are
 * based. This class is thread-safe.
 *
 * <p>A slow or dead node must not delay the status. The collector therefore waits only 300 ms for
 * other nodes before it uses their previous results, and keeps at most one request in flight to
 * each.
 */
final class NodeReportCollector implements NodeObserver {
  /** How long to wait for other nodes' reports before falling back to their previous results. */
  private static final long MAX_WAIT_MS = 300;

  private final ActorSystem<?> system;
  private final Node node;
  private final NodeReporter localReporter;
  private final Map<UUID, ReportFetcher> fetchersByIncarnation = new ConcurrentHashMap<>();
  private final Set<UUID> exitedIncarnations = ConcurrentHashMap.newKeySet();

  /**
   * Requests reports from one node, and keeps the last result. A restarted node gets a new
   * instance.
   */
  private final class ReportFetcher {
    private final SingleFlight<NodeObservation> request;
    private volatile NodeObservation lastObservation =
        NodeObservation.withoutReport(Contact.PENDING);

    ReportFetcher(String address) {
      request =
          new SingleFlight<>(
              Duration.ZERO,
              () ->
                  NodeReportServer.fetch(system, address)
                      .handle(
                          (peer, failure) ->
                              lastObservation =
                                  failure == null
                                      ? peer
                                      : NodeObservation.withoutReport(Contact.UNRESPONSIVE)));
    }
  }

  NodeReportCollector(ActorSystem<?> system) {
    this.system = system;
    this.node = Node.of(Tidemark.get(system).system());
    this.localReporter = NodeReporter.get(system);
  }

  @Override
  public void onMetadataChanged(MetadataImage metadata) {}

  @Override
  public void onProcessExited(UUID incarnation) {
    exitedIncarnations.add(incarnation);
  }

  /**
   * Requests a report from every node, and builds a view from the results available after a short
   * wait.
   */
  CompletionStage<ClusterView> collect() {
    List<CompletableFuture<NodeObservation>> awaited = new ArrayList<>();
    Set<UUID> registered = new HashSet<>();
    for (RegisteredBroker broker : node.broker().image().brokers().values()) {
      registered.add(broker.incarnation());
      if (broker.id() != node.brokerId() && !hasExited(broker)) {
        ReportFetcher fetcher = fetcherFor(broker);
        CompletableFuture<NodeObservation> response = fetcher.request.get();
        // Do not wait for a node that failed to respond last time, or it would delay every poll.
        if (fetcher.lastObservation.contact() != Contact.UNRESPONSIVE) {
          awaited.add(response);
        }
      }
    }
    fetchersByIncarnation.keySet().retainAll(registered);
    exitedIncarnations.retainAll(registered);
    return CompletableFuture.allOf(awaited.toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, MAX_WAIT_MS, TimeUnit.MILLISECONDS)
        .thenCombineAsync(
            localReporter.report(),
            (done, report) -> buildView(report),
            NodeReportServer.executorOf(system));
  }

  /**
   * Returns whether the process has exited. If the broker was fenced and has returned to service,
   * the report of its exit was wrong.
   */
  private boolean hasExited(RegisteredBroker broker) {
    boolean hasReturned = broker.interrupted() && !broker.fenced();
    return broker.hasShutDown()
        || (exitedIncarnations.contains(broker.incarnation()) && !hasReturned);
  }

  private ReportFetcher fetcherFor(RegisteredBroker broker) {
    return fetchersByIncarnation.computeIfAbsent(
        broker.incarnation(), it -> new ReportFetcher(broker.address()));
  }

  /**
   * Combines this node's report with the current metadata and the latest result from each other
   * node. It also records the unresponsive nodes for this node's next report.
   */
  private ClusterView buildView(NodeReport report) {
    MetadataImage image = node.broker().image();
    Map<Integer, NodeObservation> peers = new TreeMap<>();
    for (RegisteredBroker broker : image.brokers().values()) {
      peers.put(
          broker.id(),
          hasExited(broker)
              ? NodeObservation.withoutReport(Contact.EXITED)
              : fetcherFor(broker).lastObservation);
    }
    peers.put(node.brokerId(), NodeObservation.of(report, /* clockAheadMs= */ 0));
    localReporter.setUnresponsiveNodes(
        peers.entrySet().stream()
            .filter(it -> it.getValue().contact() == Contact.UNRESPONSIVE)
            .map(Map.Entry::getKey)
            .toList());
    return new ClusterView(
        node.brokerId(),
        image,
        report.broker().controller(),
        report.broker().voters(),
        peers,
        System.currentTimeMillis());
  }
}
