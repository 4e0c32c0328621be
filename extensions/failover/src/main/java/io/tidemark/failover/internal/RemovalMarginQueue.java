package io.tidemark.failover.internal;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.DeadLetterSuppression;
import akka.actor.NoSerializationVerificationNeeded;
import akka.actor.Terminated;
import akka.cluster.Cluster;
import akka.cluster.ClusterEvent.MemberRemoved;
import akka.dispatch.Envelope;
import akka.dispatch.MessageQueue;
import akka.dispatch.UnboundedDequeBasedMailbox;
import java.time.Duration;

/**
 * A mailbox queue for shard coordinators and singleton managers that can delay the news that
 * another cluster member was removed.
 *
 * <p>After the split-brain resolver has removed a member, Akka waits for {@code
 * down-removal-margin} before it starts that member's entities elsewhere, so that the member has
 * time to shut down. Fast failover needs no margin, because it removes a member only after its
 * entities have paused. But the resolver is still in charge while some members lack fast failover,
 * and Akka reads the setting only once. {@code tidemark-failover.conf} therefore sets the margin to
 * 1 ms, and this queue delays the news by the resolver's {@code stable-after} while the resolver is
 * in charge.
 */
@SuppressWarnings("serial") // A queue is never serialized.
class RemovalMarginQueue extends UnboundedDequeBasedMailbox.MessageQueue {
  private record Delayed(Envelope envelope)
      implements DeadLetterSuppression, NoSerializationVerificationNeeded {}

  private final ActorSystem system;
  private final EntityLeaseGate gate;

  RemovalMarginQueue(ActorSystem system) {
    this.system = system;
    this.gate = EntityLeaseGate.of(system);
  }

  @Override
  public void enqueue(ActorRef receiver, Envelope envelope) {
    Duration margin = gate.removalMargin();
    if (envelope.message() instanceof Delayed delayed) {
      super.enqueue(receiver, delayed.envelope());
    } else if (!margin.isZero() && isRemovalOfOtherMember(envelope.message())) {
      system
          .scheduler()
          .scheduleOnce(
              margin, receiver, new Delayed(envelope), system.dispatcher(), ActorRef.noSender());
    } else {
      super.enqueue(receiver, envelope);
    }
  }

  @Override
  public void cleanUp(ActorRef owner, MessageQueue deadLetters) {
    gate.customMailboxGuard().handleMailboxClosed(owner);
    super.cleanUp(owner, deadLetters);
  }

  private boolean isRemovalOfOtherMember(Object message) {
    if (message instanceof MemberRemoved removed) {
      return !removed.member().uniqueAddress().equals(Cluster.get(system).selfUniqueAddress());
    }
    return message instanceof Terminated region && region.getAddressTerminated();
  }
}
