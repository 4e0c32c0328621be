package io.tidemark.cluster.internal.node;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.NodeContext;
import io.tidemark.cluster.internal.NodeMetadataCache;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.cluster.internal.join.ClusterJoin;
import io.tidemark.cluster.internal.replica.NodeReplicas;
import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.List;

/**
 * Answers questions about a running node and its place in the cluster, for health checks, metrics
 * and fast failover. It reads only the node's own state, so no method blocks. This class is
 * thread-safe.
 */
public final class NodeStatus {
  private final ActorSystem<?> system;
  private final TidemarkSettings settings;
  private final String address;
  private final NodeMetadataCache metadataCache;
  private final NodeReadiness readiness;
  private final NodeReplicas replicas;
  private final ClusterJoin clusterJoin;

  NodeStatus(
      NodeContext node, NodeReadiness readiness, NodeReplicas replicas, ClusterJoin clusterJoin) {
    this.system = node.system();
    this.settings = node.settings();
    this.address = node.address();
    this.metadataCache = node.metadata();
    this.readiness = readiness;
    this.replicas = replicas;
    this.clusterJoin = clusterJoin;
  }

  /**
   * Returns whether the controller is reachable and has unfenced this node. If the application has
   * sharded actors, the node must also be in the Akka cluster. Unlike {@code Tidemark.isReady},
   * this waits neither for the replicas nor for the application, so the startup can depend on it.
   */
  public boolean isReady() {
    return readiness.reasonNotServing().isEmpty();
  }

  /** Returns whether this node's metadata has caught up with the registration of this process. */
  public boolean isRegistered() {
    return metadataCache.isRegistered(metadataCache.image());
  }

  /**
   * Returns whether this node is meant to be a voter but cannot vote yet, because its storage
   * directory is new.
   */
  public boolean isPendingVoter() {
    return metadataCache.isPendingVoter();
  }

  /**
   * Returns whether none of the other active brokers is in this node's {@code
   * tidemark.controller.voters}. The node could then not find its cluster after losing its disk.
   */
  public boolean hasOutdatedVoters() {
    List<String> others =
        metadataCache.image().activeBrokers().stream()
            .map(RegisteredBroker::address)
            .filter(it -> !it.equals(address))
            .toList();
    return !others.isEmpty() && others.stream().noneMatch(settings.voters()::contains);
  }

  /**
   * Returns how many voters are unfenced and still have the storage directory with which they
   * became voters.
   */
  public long countAvailableVoters() {
    return metadataCache.countAvailableVoters();
  }

  /**
   * Returns whether each of this node's replicas has recovered its log, and the node is in the Akka
   * cluster if it needs to be.
   */
  public boolean runsAllReplicas() {
    return !readiness.awaitsAkkaCluster() && replicas.haveStarted(metadataCache.image());
  }

  /** Returns the {@code host:port} of each dead member that Akka still lists and nobody downs. */
  public List<String> deadMembers() {
    return clusterJoin.deadMembers();
  }

  /**
   * Returns the addresses of the current voters, or of the configured voters until the node has
   * metadata.
   */
  public List<String> voterAddresses() {
    return metadataCache.voterAddressesOr(settings.voters());
  }

  /**
   * Returns whether this node is the active controller, as far as it knows. This method never
   * blocks.
   */
  public boolean isController() {
    return address.equals(metadataCache.controllerAddress()) && !isTerminated();
  }

  /** Returns whether the active controller has the given address, as far as this node knows. */
  public boolean isController(String hostAndPort) {
    return hostAndPort.equals(metadataCache.controllerAddress());
  }

  /**
   * Returns whether the actor system has terminated. Status methods must check this, because the
   * metadata cache outlives the actor system and would still describe the node as running.
   */
  private boolean isTerminated() {
    return system.whenTerminated().isCompleted();
  }
}
