package io.tidemark.cluster.internal.join;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.cluster.MemberStatus;
import akka.cluster.typed.Cluster;
import io.tidemark.cluster.internal.NodeMetadataCache;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.metadata.RecognizedCluster;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts a node's {@link ClusterJoinActor}, and tells the node whether it is in the Akka cluster
 * that the controller quorum recognizes, which is a condition for its readiness. This class is
 * thread-safe.
 */
public final class ClusterJoin {
  private final ActorSystem<?> system;
  private final NodeMetadataCache metadata;

  /**
   * The callback that the application passed to {@code Tidemark.joinCluster}, or null if it has not
   * called that method.
   */
  private volatile @Nullable Runnable restartNode;

  public ClusterJoin(ActorSystem<?> system, NodeMetadataCache metadata) {
    this.system = system;
    this.metadata = metadata;
  }

  /**
   * Starts the actor that keeps this node in the recognized Akka cluster.
   *
   * @param deadBrokerIds returns the IDs of the brokers whose hosts refuse connections to them
   */
  public void start(BrokerApi broker, Supplier<Set<Integer>> deadBrokerIds, Props props) {
    var node =
        new ClusterJoinActor.NodeContext(
            broker, deadBrokerIds, () -> Optional.ofNullable(restartNode));
    system.systemActorOf(
        ActorFailurePolicy.RESTART.supervise(ClusterJoinActor.create(node)),
        ClusterJoinActor.NAME,
        props);
  }

  /** Makes the node join the recognized cluster, or form it, without seed nodes. */
  public void join(Runnable restartNode) {
    this.restartNode = restartNode;
  }

  /**
   * Describes what keeps this node from being a recognized member, in words that complete the
   * sentence "The node waits for". Returns nothing if the node is a recognized member.
   */
  public Optional<String> waitReason() {
    MetadataImage image = metadata.image();
    RecognizedCluster cluster = image.nodes().recognizedCluster();
    if (cluster.hasMember(metadata.systemUid())) {
      return Optional.empty();
    }
    if (cluster.excludes(metadata.systemUid())) {
      return Optional.of(
          "a restart, because it is not in the Akka cluster that the controller quorum recognizes");
    }
    Cluster akkaCluster = Cluster.get(system);
    boolean hasJoined =
        akkaCluster.isTerminated()
            || !akkaCluster.selfMember().status().equals(MemberStatus.removed());
    if (!hasJoined && restartNode == null) {
      return Optional.of(
          "the Akka cluster to let it join. Join through seed nodes, Cluster Bootstrap or Tidemark.joinCluster");
    }
    List<String> members =
        image.brokers().values().stream()
            .filter(broker -> cluster.hasMember(broker.uid()))
            .map(RegisteredBroker::address)
            .toList();
    if (members.isEmpty()) {
      return Optional.of("the controller quorum to recognize its Akka cluster");
    }
    return Optional.of(
        ("admission to the Akka cluster that the controller quorum recognizes, whose members are"
                + " %s. If all of them stay silent for longer than Akka needs to down a member, the"
                + " quorum recognizes a new cluster")
            .formatted(members));
  }
}
