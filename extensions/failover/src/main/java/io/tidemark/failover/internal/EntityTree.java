package io.tidemark.failover.internal;

import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import akka.actor.RootActorPath;
import akka.cluster.sharding.ClusterShardingGuardian;
import akka.cluster.sharding.Shard;
import akka.cluster.singleton.ClusterSingletonManager;

/**
 * Determines from an actor's ancestors whether it is a sharded entity, a cluster singleton or a
 * descendant of either. Fast failover must pause these actors when another node might take them
 * over. Akka's shard coordinators are excluded, because they must keep running.
 */
final class EntityTree {
  private EntityTree() {}

  /** Returns whether the actor is below a shard or a singleton manager, at any depth. */
  static boolean isEntityOrDescendant(ActorRef actor) {
    ActorRef child = actor;
    while (child instanceof ActorRefWithCell ref && !(child.path() instanceof RootActorPath)) {
      child = ref.getParent();
      if (child instanceof ActorRefWithCell parent && isEntityParent(parent)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the actor is a shard or singleton manager whose children need the lease. The
   * shard coordinators are exempt, because they must always run.
   */
  static boolean isEntityParent(ActorRefWithCell parent) {
    if (hasActorClass(parent, Shard.class)) {
      return true;
    }
    return hasActorClass(parent, ClusterSingletonManager.class)
        && !hasActorClass(parent.getParent(), ClusterShardingGuardian.class);
  }

  /**
   * Returns whether the actor is an entity or singleton itself, rather than a descendant or one of
   * Akka's helper actors under the same parent.
   */
  static boolean isEntity(ActorRef actor) {
    String name = actor.path().name();
    return actor instanceof ActorRefWithCell child
        && child.getParent() instanceof ActorRefWithCell parent
        && isEntityParent(parent)
        && !name.startsWith("$")
        && !name.startsWith("RememberEntit")
        && !name.equals("HandOffStopper");
  }

  static boolean hasActorClass(ActorRef actor, Class<?> type) {
    return actor instanceof ActorRefWithCell ref
        && type.isAssignableFrom(ref.underlying().props().actorClass());
  }
}
