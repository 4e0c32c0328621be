package io.tidemark.entities.internal.failover;

import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import akka.actor.ActorSystem;
import akka.actor.RepointableActorRef;
import akka.actor.RootActorPath;
import akka.cluster.sharding.ClusterShardingGuardian;
import akka.cluster.sharding.Shard;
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
 * Replaces Akka's default mailboxes. Every actor below a shard or a singleton's manager gets the
 * queue of {@link EntityMailbox}, so it waits with its entity. Sharding's replicators get a {@link
 * ReplicatorMessageQueue}, singleton managers a {@link RemovalMarginQueue}, and all others Akka's
 * own queue.
 *
 * <p>A deployment with {@code **} cannot do this. It would replace a mailbox that the code has
 * chosen, and Akka refuses it for an actor with its parent's dispatcher.
 */
public abstract class InheritedMailbox
    implements MailboxType, ProducesMessageQueue<EntityMailbox.Messages> {

  /** For {@code akka.actor.default-mailbox}. */
  public static final class ForClassic extends InheritedMailbox {
    /** Made by Akka, of the mailbox's settings. */
    public ForClassic(ActorSystem.Settings settings, Config config) {
      super(new UnboundedMailbox());
    }
  }

  /** For classic actors with a stash. */
  public static final class ForStash extends InheritedMailbox {
    /** Made by Akka, of the mailbox's settings. */
    public ForStash(ActorSystem.Settings settings, Config config) {
      super(new UnboundedDequeBasedMailbox());
    }
  }

  /** For typed actors. */
  public static final class ForTyped extends InheritedMailbox {
    /** Made by Akka, of the mailbox's settings. */
    public ForTyped(ActorSystem.Settings settings, Config config) {
      super(new SingleConsumerOnlyUnboundedMailbox());
    }
  }

  /** For streams, also those that an entity starts with another materializer than its own. */
  public static final class ForStreams extends InheritedMailbox {
    /** Made by Akka, of the mailbox's settings. */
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
    if (is(actor, Shard.class) || is(actor, ClusterSingletonManager.class)) {
      EntityLeaseGate gate = EntityLeaseGate.of(system.get());
      if (gate.isEnabled() && hasEntities(actor)) {
        ActorRef type = is(actor, Shard.class) ? actor.getParent() : actor;
        gate.customMailboxes().parentCreated(actor, type.path().toStringWithoutAddress());
      }
    }
    // Replicas need no margin, because each of them can run only on the node that has its disk.
    if (is(actor, ClusterSingletonManager.class)
        && !actor.path().name().equals(ReplicaSharding.KEY.name() + "Coordinator")) {
      return new RemovalMarginQueue(system.get());
    }
    MessageQueue queue = usual.create(owner, system);
    return needsLease(actor)
        ? new EntityMailbox.Messages(actor, EntityLeaseGate.of(system.get()), queue)
        : queue;
  }

  boolean needsLease(ActorRef actor) {
    ActorRef child = actor;
    while (child instanceof ActorRefWithCell ref && !(child.path() instanceof RootActorPath)) {
      child = ref.getParent();
      if (child instanceof ActorRefWithCell parent && hasEntities(parent)) {
        return true;
      }
    }
    return false;
  }

  /** Tidemark's replicas and the shard coordinators must always run, so they do not count. */
  private static boolean hasEntities(ActorRefWithCell parent) {
    return is(parent, Shard.class)
        ? !parent.path().parent().name().equals(ReplicaSharding.KEY.name())
        : is(parent, ClusterSingletonManager.class)
            && !is(parent.getParent(), ClusterShardingGuardian.class);
  }

  private boolean isReplicatorOfSharding(ActorRef actor) {
    String name = actor.path().name();
    return this instanceof ForClassic
        && (name.equals("replicator") || name.endsWith("Replicator"))
        && actor instanceof ActorRefWithCell ref
        && is(ref.getParent(), ClusterShardingGuardian.class);
  }

  private static boolean is(ActorRef actor, Class<?> type) {
    return actor instanceof ActorRefWithCell ref
        && type.isAssignableFrom(ref.underlying().props().actorClass());
  }
}
