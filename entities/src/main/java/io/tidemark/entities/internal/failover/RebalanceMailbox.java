package io.tidemark.entities.internal.failover;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.cluster.sharding.ShardCoordinator$RebalanceWorker$ShardRegionTerminated;
import akka.dispatch.Envelope;
import akka.dispatch.MailboxType;
import akka.dispatch.MessageQueue;
import akka.dispatch.ProducesMessageQueue;
import akka.dispatch.UnboundedDequeBasedMailbox;
import com.typesafe.config.Config;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import scala.Option;

/**
 * The mailbox of a shard coordinator's children, {@code tidemark.entities.rebalance-mailbox}. It
 * repeats each {@code ShardRegionTerminated} after every later message.
 *
 * <p>Akka moves a shard in two phases. If its region dies in the first one, Akka still waits for
 * that region in the second. The shard would be away for the whole {@code handoff-timeout}.
 */
public final class RebalanceMailbox
    implements MailboxType, ProducesMessageQueue<UnboundedDequeBasedMailbox.MessageQueue> {

  /** Made by Akka, of the mailbox's settings. */
  public RebalanceMailbox(ActorSystem.Settings settings, Config config) {}

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    Set<Envelope> deaths = ConcurrentHashMap.newKeySet();
    return new UnboundedDequeBasedMailbox.MessageQueue() {
      @Override
      public void enqueue(ActorRef receiver, Envelope envelope) {
        if (envelope.message() instanceof ShardCoordinator$RebalanceWorker$ShardRegionTerminated) {
          deaths.add(envelope);
        }
        super.enqueue(receiver, envelope);
        deaths.forEach(it -> super.enqueue(receiver, it));
      }
    };
  }
}
