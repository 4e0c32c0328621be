package io.tidemark.entities.internal.failover;

import static io.tidemark.entities.internal.failover.EntityTree.is;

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
import io.tidemark.cluster.internal.replica.ReplicaSharding;
import scala.Option;

/**
 * Replaces Akka's default mailboxes, so that fast failover protects sharded entities and singletons
 * without any change to their code.
 *
 * <p>It chooses a queue from the actor's position in the hierarchy. Every descendant of a shard or
 * a singleton manager that uses a default mailbox gets the queue of {@link EntityMailbox}, which
 * withholds messages whenever another node might take the entity over. Tidemark's own replicas and
 * the shard coordinators are exempt. Cluster Sharding's replicators get a {@link
 * ReplicatorMessageQueue} and singleton managers a {@link RemovalMarginQueue}, both of which adjust
 * Akka's waiting times during a failover. Unrelated actors get Akka's usual queue.
 *
 * <p>A {@code **} wildcard in {@code akka.actor.deployment} cannot do this. It would override a
 * mailbox that the code has chosen, and Akka refuses it for an actor that uses its parent's
 * dispatcher.
 */
public abstract class InheritedMailbox
    implements MailboxType, ProducesMessageQueue<EntityMailbox.Messages> {

  /** For {@code akka.actor.default-mailbox}. */
  public static final class ForClassic extends InheritedMailbox {
    /** Called by Akka with the mailbox's configuration. */
    public ForClassic(ActorSystem.Settings settings, Config config) {
      super(new UnboundedMailbox());
    }
  }

  /** For classic actors with a stash. */
  public static final class ForStash extends InheritedMailbox {
    /** Called by Akka with the mailbox's configuration. */
    public ForStash(ActorSystem.Settings settings, Config config) {
      super(new UnboundedDequeBasedMailbox());
    }
  }

  /** For typed actors. */
  public static final class ForTyped extends InheritedMailbox {
    /** Called by Akka with the mailbox's configuration. */
    public ForTyped(ActorSystem.Settings settings, Config config) {
      super(new SingleConsumerOnlyUnboundedMailbox());
    }
  }

  /** For streams, also those that an entity starts with another materializer than its own. */
  public static final class ForStreams extends InheritedMailbox {
    /** Called by Akka with the mailbox's configuration. */
    public ForStreams(ActorSystem.Settings settings, Config config) {
      super(new SingleConsumerOnlyUnboundedMailbox());
    }

    @Override
    boolean needsLease(ActorRef actor) {
      return super.needsLease(actor)
          || actor instanceof RepointableActorRef stream
              && stream.dispatcher().id().equals(InheritedDispatcher.ID);
    }
  }

  private final MailboxType usual;

  private InheritedMailbox(MailboxType usual) {
    this.usual = usual;
  }

  @Override
  public final MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    if (owner.isEmpty() || system.isEmpty() || !(owner.get() instanceof ActorRefWithCell actor)) {
      return usual.create(owner, system);
    }
    if (isReplicatorOfSharding(actor)) {
      return new ReplicatorMessageQueue(system.get());
    }
    if (is(actor, ClusterSingletonManager.class)) {
      // FastFailover is not loaded if the application has replaced Akka's library extensions.
      LateNodeStarter.watch((ExtendedActorSystem) system.get());
    }
    if (EntityTree.hasEntities(actor)) {
      EntityLeaseGate.of(system.get()).customMailboxes().parentCreated(actor);
      if (is(actor, Shard.class)) {
        return shardQueue(EntityLeaseGate.of(system.get()));
      }
    }
    if (needsRemovalMargin(actor)) {
      return new RemovalMarginQueue(system.get());
    }
    MessageQueue queue = usual.create(owner, system);
    return needsLease(actor)
        ? new EntityMailbox.Messages(actor, EntityLeaseGate.of(system.get()), queue)
        : queue;
  }

  boolean needsLease(ActorRef actor) {
    return EntityTree.contains(actor);
  }

  private static MessageQueue shardQueue(EntityLeaseGate gate) {
    return new UnboundedDequeBasedMailbox.MessageQueue() {
      @Override
      public void cleanUp(ActorRef shard, MessageQueue deadLetters) {
        gate.customMailboxes().mailboxClosed(shard);
        super.cleanUp(shard, deadLetters);
      }
    };
  }

  /**
   * Returns whether the actor must learn of a member's removal only after the removal margin. A
   * shard coordinator gets here if the application's deployment settings hide Tidemark's
   * coordinator mailbox. The replicas' coordinator is exempt, because a replica can run only on the
   * node that has its files.
   */
  private static boolean needsRemovalMargin(ActorRef actor) {
    return (is(actor, ClusterSingletonManager.class) || is(actor, ShardCoordinator.class))
        && !actor.path().elements().toList().contains(ReplicaSharding.KEY.name() + "Coordinator");
  }

  private boolean isReplicatorOfSharding(ActorRef actor) {
    String name = actor.path().name();
    return this instanceof ForClassic
        && (name.equals("replicator") || name.endsWith("Replicator"))
        && actor instanceof ActorRefWithCell ref
        && is(ref.getParent(), ClusterShardingGuardian.class);
  }
}
