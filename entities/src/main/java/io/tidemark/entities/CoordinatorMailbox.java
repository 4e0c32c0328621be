package io.tidemark.entities;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.cluster.sharding.ShardCoordinator$Internal$Register;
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
 */
public final class CoordinatorMailbox
    implements MailboxType, ProducesMessageQueue<UnboundedDequeBasedMailbox.MessageQueue> {

  /** Made by Akka, of the mailbox's settings. */
  public CoordinatorMailbox(ActorSystem.Settings settings, Config config) {}

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    EntityGate gate = EntityGate.of(system.get());
    return new UnboundedDequeBasedMailbox.MessageQueue() {
      @Override
      public void enqueue(ActorRef receiver, Envelope envelope) {
        if (!(envelope.message() instanceof ShardCoordinator$Internal$Register register)
            || gate.isReady(register.shardRegion().path().address())) {
          super.enqueue(receiver, envelope);
        }
      }
    };
  }
}
