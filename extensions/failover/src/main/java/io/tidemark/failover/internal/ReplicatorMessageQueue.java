package io.tidemark.failover.internal;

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
 * tidemark.failover.coordinator-timeout}.
 */
@SuppressWarnings("serial") // A queue is never serialized.
public final class ReplicatorMessageQueue extends UnboundedMailbox.MessageQueue {
  private final ActorSystem system;
  private final FiniteDuration timeout;

  public ReplicatorMessageQueue(ActorSystem system) {
    this.system = system;
    this.timeout =
        DurationConverters.toScala(
            system.settings().config().getDuration("tidemark.failover.coordinator-timeout"));
  }

  @Override
  public void enqueue(ActorRef receiver, Envelope envelope) {
    Object message = envelope.message();
    if (message instanceof Replicator.Get<?> get && isCoordinatorStateKey(get.key())) {
      message = withCoordinatorTimeout(get);
    } else if (message instanceof Replicator.Update<?> update
        && isCoordinatorStateKey(update.key())) {
      message = withCoordinatorTimeout(update);
    }
    super.enqueue(receiver, Envelope.apply(message, envelope.sender(), system));
  }

  private static boolean isCoordinatorStateKey(Key<?> key) {
    return key.id().endsWith("CoordinatorState");
  }

  private <A extends ReplicatedData> Object withCoordinatorTimeout(Replicator.Get<A> get) {
    Replicator.ReadConsistency consistency = get.consistency();
    if (consistency instanceof Replicator.ReadMajorityPlus majority) {
      consistency =
          new Replicator.ReadMajorityPlus(timeout, majority.additional(), majority.minCap());
    } else if (consistency instanceof Replicator.ReadAll) {
      consistency = new Replicator.ReadAll(timeout);
    }
    return new Replicator.Get<>(get.key(), consistency, get.request());
  }

  private <A extends ReplicatedData> Object withCoordinatorTimeout(Replicator.Update<A> update) {
    Replicator.WriteConsistency consistency = update.writeConsistency();
    if (consistency instanceof Replicator.WriteMajorityPlus majority) {
      consistency =
          new Replicator.WriteMajorityPlus(timeout, majority.additional(), majority.minCap());
    } else if (consistency instanceof Replicator.WriteAll) {
      consistency = new Replicator.WriteAll(timeout);
    }
    return new Replicator.Update<A>(update.key(), consistency, update.request(), update.modify());
  }
}
