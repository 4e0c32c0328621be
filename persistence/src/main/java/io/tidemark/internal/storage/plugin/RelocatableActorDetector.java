package io.tidemark.internal.storage.plugin;

import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import akka.actor.ActorSystem;
import akka.actor.ExtendedActorSystem;
import akka.cluster.Cluster;
import com.typesafe.config.Config;
import io.tidemark.common.StorageException;
import java.util.List;
import java.util.Set;

/**
 * Finds the persistent actors that Akka may start on another node: sharded entities, singletons,
 * their children, and sharding's own stores. The local journal is not replicated, so such an actor
 * would recover there without its events, and without an error. The journal therefore rejects these
 * actors if the cluster has, or is configured to have, more than one node.
 */
final class RelocatableActorDetector {
  /**
   * The classes of actors whose children may move to another node. They are given by name, because
   * their modules may not be on the class path.
   */
  private static final Set<String> RELOCATING_PARENTS =
      Set.of("akka.cluster.sharding.ShardRegion", "akka.cluster.singleton.ClusterSingletonManager");

  /** Settings in which more than one entry shows that other nodes will join the cluster. */
  private static final List<String> NODE_LISTS =
      List.of("akka.cluster.seed-nodes", "tidemark.controller.voters");

  private final ActorSystem system;
  private final boolean clustered;
  private final boolean expectsOtherNodes;

  RelocatableActorDetector(ExtendedActorSystem system) {
    Config config = system.settings().config();
    this.system = system;
    this.clustered = system.settings().HasCluster();
    this.expectsOtherNodes =
        clustered
            && NODE_LISTS.stream()
                .anyMatch(
                    setting -> config.hasPath(setting) && config.getStringList(setting).size() > 1);
  }

  /** Returns whether Akka may start this actor on another node. */
  boolean isRelocatable(ActorRef actor) {
    return clustered
        && hasRelocatingAncestor(actor)
        && (expectsOtherNodes || Cluster.get(system).state().members().size() > 1);
  }

  /** Creates the exception that tells the user why the actor cannot use the local journal. */
  static StorageException rejectionFor(ActorRef actor, String pluginPath) {
    return new StorageException(
        ("%s cannot use the journal %s. This journal is on one node's disk, and Akka may move the"
                + " actor to another node, where its events would be missing. Give sharded"
                + " entities and singletons the replicated journal: add the module tidemark-entities,"
                + " and include tidemark-journal.conf (docs/entities.md)."
                + " For remember-entities, set akka.cluster.sharding.remember-entities-store = ddata")
            .formatted(actor.path().toStringWithoutAddress(), pluginPath));
  }

  /** Returns whether the actor runs below a shard region or a cluster singleton manager. */
  private static boolean hasRelocatingAncestor(ActorRef actor) {
    ActorRef ref = actor;
    // The root guardian is its own parent.
    while (ref instanceof ActorRefWithCell local && local.getParent() != ref) {
      if (RELOCATING_PARENTS.contains(local.underlying().props().actorClass().getName())) {
        return true;
      }
      ref = local.getParent();
    }
    return false;
  }
}
