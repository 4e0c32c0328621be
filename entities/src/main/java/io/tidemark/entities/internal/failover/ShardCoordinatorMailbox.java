package io.tidemark.entities.internal.failover;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.cluster.ddata.Replicator;
import akka.cluster.sharding.ShardCoordinator$Internal$Register;
import akka.cluster.sharding.ShardCoordinator$Internal$StateInitialized$;
import akka.dispatch.Envelope;
import akka.dispatch.MailboxType;
import akka.dispatch.MessageQueue;
import akka.dispatch.ProducesMessageQueue;
import akka.dispatch.UnboundedDequeBasedMailbox;
import com.typesafe.config.Config;
import scala.Option;

/**
 * The mailbox of shard coordinators, {@code tidemark.entities.coordinator-mailbox}. It drops the
 * registration of a region whose node is not ready, and the region retries. So no allocation
 * strategy can move shards to a node where entities would wait for a lease.
 *
 * <p>It also ends the half second that a new coordinator waits for news of dead regions. Their node
 * has left the cluster by then, which the coordinator sees immediately.
 */
public final class ShardCoordinatorMailbox
    implements MailboxType, ProducesMessageQueue<UnboundedDequeBasedMailbox.MessageQueue> {

  private static final Object INITIALIZED = ShardCoordinator$Internal$StateInitialized$.MODULE$;

  /** Made by Akka, of the mailbox's settings. */
  public ShardCoordinatorMailbox(ActorSystem.Settings settings, Config config) {}

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    EntityLeaseGate gate = EntityLeaseGate.of(system.get());
    return new RemovalMarginQueue(system.get()) {
      private volatile boolean initialized;

      @Override
      public void enqueue(ActorRef receiver, Envelope envelope) {
        Object message = envelope.message();
        if (message == INITIALIZED && initialized
            || message instanceof ShardCoordinator$Internal$Register register
                && !gate.isReady(register.shardRegion().path().address())) {
          return;
        }
        super.enqueue(receiver, envelope);
        if (message instanceof Replicator.GetSuccess<?>) {
          initialized = true;
          super.enqueue(receiver, Envelope.apply(INITIALIZED, receiver, system.get()));
        }
      }
    };
  }
}
