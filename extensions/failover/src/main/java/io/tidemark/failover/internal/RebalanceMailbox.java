package io.tidemark.failover.internal;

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
 * Keeps a shard from being unavailable for the whole {@code handoff-timeout} when its node crashes
 * during a rebalance. This is {@code tidemark.failover.rebalance-mailbox}, the mailbox of the shard
 * coordinator's rebalance workers.
 *
 * <p>A worker first tells all regions that the shard will move, and then asks the owning region to
 * stop it. If that region terminates during the first phase, Akka still waits for it in the second.
 * This mailbox therefore delivers each {@code ShardRegionTerminated} again after every later
 * message, so that the worker also sees it in the second phase.
 */
public final class RebalanceMailbox
    implements MailboxType, ProducesMessageQueue<UnboundedDequeBasedMailbox.MessageQueue> {

  /** Creates the mailbox type. Akka calls this constructor through reflection. */
  public RebalanceMailbox(ActorSystem.Settings settings, Config config) {}

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    Set<Envelope> regionTerminations = ConcurrentHashMap.newKeySet();
    return new UnboundedDequeBasedMailbox.MessageQueue() {
      @Override
      public void enqueue(ActorRef receiver, Envelope envelope) {
        if (envelope.message() instanceof ShardCoordinator$RebalanceWorker$ShardRegionTerminated) {
          regionTerminations.add(envelope);
        }
        super.enqueue(receiver, envelope);
        regionTerminations.forEach(it -> super.enqueue(receiver, it));
      }
    };
  }
}
