package io.tidemark.failover.internal;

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
 * Keeps Akka's shard coordinators from allocating shards to nodes that cannot run entities yet.
 * This is {@code tidemark.failover.coordinator-mailbox}.
 *
 * <p>With fast failover, a node's entities are paused until the controller quorum grants the node a
 * lease. This mailbox drops the registration of a shard region on such a node, and the region
 * retries. That works with any allocation strategy.
 *
 * <p>It also speeds up failover by skipping the half second for which a new coordinator waits to
 * learn of terminated regions. Their node has already left the cluster by then, which the
 * coordinator sees immediately.
 */
public final class ShardCoordinatorMailbox
    implements MailboxType, ProducesMessageQueue<UnboundedDequeBasedMailbox.MessageQueue> {

  private static final Object INITIALIZED = ShardCoordinator$Internal$StateInitialized$.MODULE$;

  /** Creates the mailbox type. Akka calls this constructor through reflection. */
  public ShardCoordinatorMailbox(ActorSystem.Settings settings, Config config) {}

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    EntityLeaseGate gate = EntityLeaseGate.of(system.get());
    return new RemovalMarginQueue(system.get()) {
      private volatile boolean initialized;

      @Override
      public void enqueue(ActorRef receiver, Envelope envelope) {
        Object message = envelope.message();
        if (message == INITIALIZED && initialized) {
          // The coordinator has already received this message early, right after its state.
          return;
        }
        if (message instanceof ShardCoordinator$Internal$Register register
            && !gate.canHostShards(register.shardRegion().path().address())) {
          // The region's node has no lease yet. The region will register again.
          return;
        }
        super.enqueue(receiver, envelope);
        if (message instanceof Replicator.GetSuccess<?>) {
          // The coordinator has read its state, so skip its wait for terminated regions.
          initialized = true;
          super.enqueue(receiver, Envelope.apply(INITIALIZED, receiver, system.get()));
        }
      }
    };
  }
}
