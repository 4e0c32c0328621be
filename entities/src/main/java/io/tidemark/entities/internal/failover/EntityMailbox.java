package io.tidemark.entities.internal.failover;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.dispatch.Envelope;
import akka.dispatch.MailboxType;
import akka.dispatch.MessageQueue;
import akka.dispatch.ProducesMessageQueue;
import akka.dispatch.UnboundedDequeBasedMessageQueueSemantics;
import com.typesafe.config.Config;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.jspecify.annotations.Nullable;
import scala.Option;

/**
 * The mailbox of entities, {@code tidemark.entities.mailbox}. It hands out a message only while
 * this node has its session lease. What the actor system itself wants of an actor is always done,
 * so that actors can be stopped at any time.
 */
public final class EntityMailbox
    implements MailboxType, ProducesMessageQueue<EntityMailbox.Messages> {

  /** Made by Akka, of the mailbox's settings. */
  public EntityMailbox(ActorSystem.Settings settings, Config config) {}

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    if (owner.isEmpty() || system.isEmpty()) {
      throw new IllegalArgumentException("tidemark.entities.mailbox is for actors only");
    }
    return new Messages(owner.get(), EntityLeaseGate.of(system.get()));
  }

  /** An unbounded queue behind the {@link EntityLeaseGate}. */
  public static final class Messages
      implements UnboundedDequeBasedMessageQueueSemantics, MessageQueue {
    private final ActorRef owner;
    private final EntityLeaseGate gate;
    private final Deque<Envelope> queue = new ConcurrentLinkedDeque<>();

    Messages(ActorRef owner, EntityLeaseGate gate) {
      this.owner = owner;
      this.gate = gate;
    }

    @Override
    public void enqueue(ActorRef receiver, Envelope envelope) {
      if (envelope.message() != EntityLeaseGate.LOOK) {
        queue.addLast(envelope);
      }
    }

    @Override
    public void enqueueFirst(ActorRef receiver, Envelope envelope) {
      queue.addFirst(envelope);
    }

    @Override
    public @Nullable Envelope dequeue() {
      return queue.isEmpty() || !gate.admits(owner) ? null : queue.pollFirst();
    }

    @Override
    public boolean hasMessages() {
      return !queue.isEmpty() && gate.admits(owner);
    }

    @Override
    public int numberOfMessages() {
      return queue.size();
    }

    @Override
    public void cleanUp(ActorRef actor, MessageQueue deadLetters) {
      for (Envelope left = queue.pollFirst(); left != null; left = queue.pollFirst()) {
        deadLetters.enqueue(actor, left);
      }
    }
  }
}
