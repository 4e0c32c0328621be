package io.tidemark.management.watch;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.Node;
import io.tidemark.cluster.internal.NodeObserver;
import io.tidemark.management.status.ClusterView;
import io.tidemark.management.status.NodeReport;
import io.tidemark.management.status.Peer;
import io.tidemark.management.status.Peer.Contact;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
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

/** The last report of each node, with one request to each at a time. Thread-safe. */
final class PeerReports implements NodeObserver {
  /** A slower node is shown with its previous report. */
  private static final long WAIT_MS = 300;

  private final ActorSystem<?> system;
  private final Node node;
  private final NodeReporter own;
  private final Map<UUID, Link> links = new ConcurrentHashMap<>();
  private final Set<UUID> ended = ConcurrentHashMap.newKeySet();

  /** The requests to one incarnation of a node. */
  private final class Link {
    private final SingleFlight<Peer> request;
    private volatile Peer last = Peer.without(Contact.AWAITED);

    Link(String address) {
      request =
          new SingleFlight<>(
              Duration.ZERO,
              () ->
                  ReportServer.fetch(system, address)
                      .handle(
                          (peer, failure) ->
                              last = failure == null ? peer : Peer.without(Contact.SILENT)));
    }
  }

  PeerReports(ActorSystem<?> system) {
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

  /** Asks all nodes, and returns what is known a moment later. */
  CompletionStage<ClusterView> refresh() {
    List<CompletableFuture<Peer>> awaited = new ArrayList<>();
    Set<UUID> registered = new HashSet<>();
    for (Broker broker : node.broker().image().brokers().values()) {
      registered.add(broker.incarnation());
      if (broker.id() != node.brokerId() && !hasEnded(broker)) {
        Link link = linkTo(broker);
        CompletableFuture<Peer> answer = link.request.get();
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
            own.report(), (done, report) -> view(report), ReportServer.executorOf(system));
  }

  /** A broker that was fenced and is in service again has survived the report of its end. */
  private boolean hasEnded(Broker broker) {
    return ended.contains(broker.incarnation()) && !(broker.interrupted() && !broker.fenced());
  }

  private Link linkTo(Broker broker) {
    return links.computeIfAbsent(broker.incarnation(), it -> new Link(broker.address()));
  }

  private ClusterView view(NodeReport report) {
    MetadataImage image = node.broker().image();
    Map<Integer, Peer> peers = new TreeMap<>();
    for (Broker broker : image.brokers().values()) {
      peers.put(broker.id(), hasEnded(broker) ? Peer.without(Contact.ENDED) : linkTo(broker).last);
    }
    peers.put(node.brokerId(), Peer.of(report, 0));
    own.silent(
        peers.keySet().stream().filter(it -> peers.get(it).contact() == Contact.SILENT).toList());
    return new ClusterView(
        node.brokerId(),
        image,
        report.broker().controller(),
        report.broker().voters(),
        peers,
        System.currentTimeMillis());
  }
}
