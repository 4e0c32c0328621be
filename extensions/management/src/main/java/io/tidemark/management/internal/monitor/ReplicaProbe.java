package io.tidemark.management.internal.monitor;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage.Described;
import io.tidemark.management.internal.status.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Asks the replicas of one partition for their leader epochs, truncations and follower progress
 * when an operator inspects that partition. These details would be too large to include for every
 * partition in the nodes' periodic status reports.
 */
final class ReplicaProbe {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final PeerConnections peers;
  private final Node node;

  ReplicaProbe(ActorSystem<?> system, Node node) {
    this.peers = PeerConnections.get(system);
    this.node = node;
  }

  /**
   * Requests the state of each of a partition's replicas, and returns the responses that arrive in
   * time, by node ID. It does not wait for nodes that are down.
   */
  CompletionStage<Map<Integer, Described>> describe(ClusterView view, PartitionId partition) {
    // Use the current metadata instead of the view, which can be slightly older. A request to a
    // replica that was just removed would start it again.
    PartitionDescription current = node.broker().image().partition(partition);
    List<Integer> replicas = current == null ? List.of() : current.replicas();
    Map<Integer, Described> responses = new ConcurrentHashMap<>();
    return CompletableFuture.allOf(
            replicas.stream()
                .filter(id -> view.replica(partition, id).endOffset() >= 0)
                .map(
                    id ->
                        describeReplica(view.image().requireBroker(id).address(), partition)
                            .thenAccept(it -> responses.put(id, it)))
                .toArray(CompletableFuture<?>[]::new))
        .handle((done, timeout) -> responses);
  }

  private CompletableFuture<Described> describeReplica(String address, PartitionId partition) {
    return peers
        .<Described>ask(
            address, replyTo -> new BrokerMessage.DescribeReplica(partition, replyTo), TIMEOUT)
        .thenApply(Described.class::cast)
        .toCompletableFuture();
  }
}
