package io.tidemark.entities.internal.failover;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.cluster.ddata.Key;
import akka.cluster.ddata.ReplicatedData;
import akka.cluster.ddata.Replicator;
import akka.dispatch.Envelope;
import akka.dispatch.UnboundedMailbox;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.DurationConverters;

/**
 * A mailbox queue for Cluster Sharding's Distributed Data replicators that shortens the timeout of
 * a shard coordinator's reads and writes.
 *
 * <p>The coordinator may wait for an answer from a node that has just crashed, and retries only
 * after the timeout, which delays the failover. Lowering Akka's own settings would also affect the
 * store for remembered entities, where a timeout stops a whole shard. This queue therefore rewrites
 * only the requests for the coordinator's state, to use {@code
 * tidemark.entities.coordinator-timeout}.
 */
@SuppressWarnings("serial") // A queue is never serialized.
public final class ReplicatorMessageQueue extends UnboundedMailbox.MessageQueue {
  private final ActorSystem system;
  private final FiniteDuration timeout;

  public ReplicatorMessageQueue(ActorSystem system) {
    this.system = system;
    this.timeout =
        DurationConverters.toScala(
            system.settings().config().getDuration("tidemark.entities.coordinator-timeout"));
  }

  @Override
  public void enqueue(ActorRef receiver, Envelope envelope) {
    Object message = envelope.message();
    if (message instanceof Replicator.Get<?> get && isOfCoordinator(get.key())) {
      message = shortened(get);
    } else if (message instanceof Replicator.Update<?> update && isOfCoordinator(update.key())) {
      message = shortened(update);
    }
    super.enqueue(receiver, Envelope.apply(message, envelope.sender(), system));
  }

  private static boolean isOfCoordinator(Key<?> key) {
    return key.id().endsWith("CoordinatorState");
  }

  private <A extends ReplicatedData> Object shortened(Replicator.Get<A> get) {
    Replicator.ReadConsistency from = get.consistency();
    if (from instanceof Replicator.ReadMajorityPlus it) {
      from = new Replicator.ReadMajorityPlus(timeout, it.additional(), it.minCap());
    } else if (from instanceof Replicator.ReadAll) {
      from = new Replicator.ReadAll(timeout);
    }
    return new Replicator.Get<>(get.key(), from, get.request());
  }

  private <A extends ReplicatedData> Object shortened(Replicator.Update<A> update) {
    Replicator.WriteConsistency to = update.writeConsistency();
    if (to instanceof Replicator.WriteMajorityPlus it) {
      to = new Replicator.WriteMajorityPlus(timeout, it.additional(), it.minCap());
    } else if (to instanceof Replicator.WriteAll) {
      to = new Replicator.WriteAll(timeout);
    }
    return new Replicator.Update<A>(update.key(), to, update.request(), update.modify());
  }
}
