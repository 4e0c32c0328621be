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
  private static final long WAIT_MS = 300;

  private final ActorSystem<?> system;
  private final Node node;
  private final NodeReporter own;
  private final Map<UUID, Link> links = new ConcurrentHashMap<>();
  private final Set<UUID> ended = ConcurrentHashMap.newKeySet();

  /**
   * Requests reports from one node, and keeps the last result. A restarted node gets a new
   * instance.
   */
  private final class Link {
    private final SingleFlight<NodeObservation> request;
    private volatile NodeObservation last = NodeObservation.without(Contact.AWAITED);

    Link(String address) {
      request =
          new SingleFlight<>(
              Duration.ZERO,
              () ->
                  NodeReportServer.fetch(system, address)
                      .handle(
                          (peer, failure) ->
                              last =
                                  failure == null
                                      ? peer
                                      : NodeObservation.without(Contact.SILENT)));
    }
  }

  NodeReportCollector(ActorSystem<?> system) {
    this.system = system;
    this.node = Node.of(Tidemark.get(system).system());
    this.own = NodeReporter.get(system);
  }

  @Override
  public void metadataChanged(MetadataImage metadata) {}

  @Override
  public void processEnded(UUID incarnation) {
    ended.add(incarnation);
  }

  /**
   * Requests a report from every node, and builds a view from the results available after a short
   * wait.
   */
  CompletionStage<ClusterView> refresh() {
    List<CompletableFuture<NodeObservation>> awaited = new ArrayList<>();
    Set<UUID> registered = new HashSet<>();
    for (RegisteredBroker broker : node.broker().image().brokers().values()) {
      registered.add(broker.incarnation());
      if (broker.id() != node.brokerId() && !hasEnded(broker)) {
        Link link = linkTo(broker);
        CompletableFuture<NodeObservation> answer = link.request.get();
        // Do not wait for a node that failed to respond last time, or it would delay every poll.
if (link.last.contact() != Contact.SILENT) {
          awaited.add(answer);
        }
      }
    }
    links.keySet().retainAll(registered);
    ended.retainAll(registered);
    return CompletableFuture.allOf(awaited.toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, WAIT_MS, TimeUnit.MILLISECONDS)
        .thenCombineAsync(
            own.report(), (done, report) -> view(report), NodeReportServer.executorOf(system));
  }

  /**
   * Returns whether the process has exited. If the broker was fenced and has returned to service,
   * the report of its exit was wrong.
   */
  private boolean hasEnded(RegisteredBroker broker) {
    boolean hasReturned = broker.interrupted() && !broker.fenced();
    return broker.hasShutDown() || (ended.contains(broker.incarnation()) && !hasReturned);
  }

  private Link linkTo(RegisteredBroker broker) {
    return links.computeIfAbsent(broker.incarnation(), it -> new Link(broker.address()));
  }

  /** Combines this node's report with the current metadata and the latest result from each other node. It also records the unresponsive nodes for this node's next report. */
  private ClusterView view(NodeReport report) {
    MetadataImage image = node.broker().image();
    Map<Integer, NodeObservation> peers = new TreeMap<>();
    for (RegisteredBroker broker : image.brokers().values()) {
      peers.put(
          broker.id(),
          hasEnded(broker) ? NodeObservation.without(Contact.ENDED) : linkTo(broker).last);
    }
    peers.put(node.brokerId(), NodeObservation.of(report, /* clockAheadMs= */ 0));
    own.silent(
        peers.entrySet().stream().filter(it -> it.getValue().contact() == Contact.SILENT).map(Map.Entry::getKey).toList());
    return new ClusterView(
        node.brokerId(),
        image,
        report.broker().controller(),
        report.broker().voters(),
        peers,
        System.currentTimeMillis());
  }
}
