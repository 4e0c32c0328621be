package io.tidemark.failover.internal;

import static io.tidemark.failover.internal.EntityTree.hasActorClass;

import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import akka.actor.ActorSystem;
import akka.actor.ExtendedActorSystem;
import akka.actor.RepointableActorRef;
import akka.cluster.sharding.ClusterShardingGuardian;
import akka.cluster.sharding.Shard;
import akka.cluster.sharding.ShardCoordinator;
import akka.cluster.singleton.ClusterSingletonManager;
import akka.dispatch.MailboxType;
import akka.dispatch.MessageQueue;
import akka.dispatch.ProducesMessageQueue;
import akka.dispatch.SingleConsumerOnlyUnboundedMailbox;
import akka.dispatch.UnboundedDequeBasedMailbox;
import akka.dispatch.UnboundedMailbox;
import com.typesafe.config.Config;
import scala.Option;

/**
 * Replaces Akka's default mailboxes, so that fast failover protects sharded entities and singletons
 * without any change to their code.
 *
 * <p>It chooses a queue from the actor's position in the hierarchy. Every descendant of a shard or
 * a singleton manager that uses a default mailbox gets the queue of {@link EntityMailbox}, which
 * withholds messages whenever another node might take the entity over. The shard coordinators are
 * exempt. Cluster Sharding's replicators get a {@link ReplicatorMessageQueue} and singleton
 * managers a {@link RemovalMarginQueue}, both of which adjust Akka's waiting times during a
 * failover. Unrelated actors get Akka's usual queue.
 *
 * <p>A {@code **} wildcard in {@code akka.actor.deployment} cannot do this. It would override a
 * mailbox that the code has chosen, and Akka refuses it for an actor that uses its parent's
 * dispatcher.
 */
public abstract class InheritedMailbox
    implements MailboxType, ProducesMessageQueue<EntityMailbox.LeaseCheckingQueue> {

  /** Replaces {@code akka.actor.default-mailbox}, the default mailbox of classic actors. */
  public static final class ForClassic extends InheritedMailbox {
    /** Creates the mailbox type. Akka calls this constructor through reflection. */
    public ForClassic(ActorSystem.Settings settings, Config config) {
      super(new UnboundedMailbox());
    }
  }

  /** Replaces the default mailbox of classic actors with a stash. */
  public static final class ForStash extends InheritedMailbox {
    /** Creates the mailbox type. Akka calls this constructor through reflection. */
    public ForStash(ActorSystem.Settings settings, Config config) {
      super(new UnboundedDequeBasedMailbox());
    }
  }

  /** Replaces the default mailbox of typed actors. */
  public static final class ForTyped extends InheritedMailbox {
    /** Creates the mailbox type. Akka calls this constructor through reflection. */
    public ForTyped(ActorSystem.Settings settings, Config config) {
      super(new SingleConsumerOnlyUnboundedMailbox());
    }
  }

  /**
   * Replaces the mailbox of the actors that run streams. It also pauses a stream that an entity has
   * started with the system's materializer, although that stream is not the entity's child.
   */
  public static final class ForStreams extends InheritedMailbox {
    /** Creates the mailbox type. Akka calls this constructor through reflection. */
    public ForStreams(ActorSystem.Settings settings, Config config) {
      super(new SingleConsumerOnlyUnboundedMailbox());
    }

    @Override
    boolean needsLease(ActorRef actor) {
      return super.needsLease(actor)
          || (actor instanceof RepointableActorRef stream
              && stream.dispatcher().id().equals(InheritedDispatcher.ID));
    }
  }

  private final MailboxType akkaDefault;

  private InheritedMailbox(MailboxType akkaDefault) {
    this.akkaDefault = akkaDefault;
  }

  @Override
  public final MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    if (owner.isEmpty() || system.isEmpty() || !(owner.get() instanceof ActorRefWithCell actor)) {
      return akkaDefault.create(owner, system);
    }
    if (isShardingReplicator(actor)) {
      return new ReplicatorMessageQueue(system.get());
    }
    if (hasActorClass(actor, ClusterSingletonManager.class)) {
      // FastFailover is not loaded if the application has replaced Akka's library extensions.
      LateNodeStarter.spawnIfNeeded((ExtendedActorSystem) system.get());
    }
    if (EntityTree.isEntityParent(actor)) {
      EntityLeaseGate.of(system.get()).customMailboxGuard().registerEntityParent(actor);
      if (hasActorClass(actor, Shard.class)) {
        return newShardQueue(EntityLeaseGate.of(system.get()));
      }
    }
    if (needsRemovalMargin(actor)) {
      return new RemovalMarginQueue(system.get());
    }
    MessageQueue queue = akkaDefault.create(owner, system);
    return needsLease(actor)
        ? new EntityMailbox.LeaseCheckingQueue(actor, EntityLeaseGate.of(system.get()), queue)
        : queue;
  }

  /** Returns whether the actor must pause while this node has no lease for running entities. */
  boolean needsLease(ActorRef actor) {
    return EntityTree.isEntityOrDescendant(actor);
  }

  /**
   * Creates an ordinary queue for a shard, which tells {@link CustomMailboxGuard} when the shard
   * has stopped.
   */
  private static MessageQueue newShardQueue(EntityLeaseGate gate) {
    return new UnboundedDequeBasedMailbox.MessageQueue() {
      @Override
      public void cleanUp(ActorRef shard, MessageQueue deadLetters) {
        gate.customMailboxGuard().handleMailboxClosed(shard);
        super.cleanUp(shard, deadLetters);
      }
    };
  }

  /**
   * Returns whether the actor must learn of a member's removal only after the removal margin. A
   * shard coordinator gets here if the application's deployment settings hide Tidemark's
   * coordinator mailbox.
   */
  private static boolean needsRemovalMargin(ActorRef actor) {
    return hasActorClass(actor, ClusterSingletonManager.class)
        || hasActorClass(actor, ShardCoordinator.class);
  }

  private boolean isShardingReplicator(ActorRef actor) {
    String name = actor.path().name();
    return this instanceof ForClassic
        && (name.equals("replicator") || name.endsWith("Replicator"))
        && actor instanceof ActorRefWithCell ref
        && hasActorClass(ref.getParent(), ClusterShardingGuardian.class);
  }
}
