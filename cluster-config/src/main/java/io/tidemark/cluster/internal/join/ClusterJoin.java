package io.tidemark.cluster.internal.join;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.cluster.MemberStatus;
import akka.cluster.typed.Cluster;
import io.tidemark.cluster.internal.DowningCheck;
import io.tidemark.cluster.internal.NodeMetadataCache;
import io.tidemark.cluster.internal.PeerCrashDetector;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.metadata.RecognizedCluster;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts a node's {@link ClusterJoinActor}, and tells the node whether it is in the Akka cluster
 * that the controller quorum recognizes. That is a condition for its readiness if the application
 * needs the membership. This class is thread-safe.
 */
public final class ClusterJoin {
  private final ActorSystem<?> system;
  private final NodeMetadataCache metadata;
  private final BooleanSupplier hasClusterActors;
  private final DeadMemberReporter deadMembers;

  /**
   * The callback that the application passed to {@code Tidemark.joinCluster}, or null if it has not
   * called that method.
   */
  private volatile @Nullable Runnable restartNode;

  /**
   * Creates the part of a node that follows Akka's membership.
   *
   * @param hasClusterActors returns whether a shard type or a singleton has been started here
   */
  public ClusterJoin(
      ActorSystem<?> system, NodeMetadataCache metadata, BooleanSupplier hasClusterActors) {
    this.system = system;
    this.metadata = metadata;
    this.hasClusterActors = hasClusterActors;
    this.deadMembers = new DeadMemberReporter(system, hasClusterActors);
  }

  /** Starts the actor that keeps this node in the recognized Akka cluster. */
  public void start(BrokerApi broker, PeerCrashDetector peers, Props props) {
    var node =
        new ClusterJoinActor.NodeContext(
            metadata,
            broker,
            peers,
            deadMembers,
            this::isMembershipNeeded,
            () -> Optional.ofNullable(restartNode));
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
   * Returns whether the application needs this node to be in the recognized Akka cluster. Topics
   * and state machines do not, but sharded actors and singletons do. An application that has chosen
   * how members are downed is expected to have them, because it may start them only when it is
   * ready.
   */
  public boolean isMembershipNeeded() {
    return DowningCheck.isConfigured(system.settings().config()) || hasClusterActors.getAsBoolean();
  }

  /** Returns the {@code host:port} of each dead member that Akka still lists and nobody downs. */
  public List<String> deadMembers() {
    return deadMembers.addresses();
  }

  /**
   * Describes what keeps this node from being a recognized member, in words that complete the
   * sentence "The node waits for". Returns nothing if the node is one, or need not be one.
   */
  public Optional<String> waitReason() {
    MetadataImage image = metadata.image();
    RecognizedCluster cluster = image.nodes().recognizedCluster();
    if (cluster.hasMember(metadata.systemUid()) || !isMembershipNeeded()) {
      return Optional.empty();
    }
    List<String> silentMembers = PeerContacts.get(system).membersBlockingJoin();
    if (!silentMembers.isEmpty()) {
      return Optional.of(PeerContacts.describeWaitFor(silentMembers));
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
