package io.tidemark.failover.internal;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.ExtendedActorSystem;
import akka.dispatch.DequeBasedMessageQueueSemantics;
import akka.dispatch.Envelope;
import akka.dispatch.MailboxType;
import akka.dispatch.MessageQueue;
import akka.dispatch.ProducesMessageQueue;
import akka.dispatch.UnboundedDequeBasedMailbox;
import akka.dispatch.UnboundedDequeBasedMessageQueueSemantics;
import com.typesafe.config.Config;
import org.jspecify.annotations.Nullable;
import scala.Option;

/**
 * The mailbox {@code tidemark.failover.mailbox}, which keeps a sharded entity or singleton from
 * handling messages on two nodes at once. It delivers a message only while this node holds its
 * lease, the controller quorum's time-limited permission to run entities. Without the lease,
 * messages stay queued. Akka's system messages are always processed, so an actor can still be
 * stopped.
 *
 * <p>If its settings have an {@code inner-mailbox-type}, a mailbox of that type stores the
 * messages, so that an entity can combine the lease with priorities or a capacity.
 */
public final class EntityMailbox
    implements MailboxType, ProducesMessageQueue<EntityMailbox.LeaseCheckingQueue> {

  private static final String INNER_MAILBOX_TYPE = "inner-mailbox-type";

  private final Config config;

  /**
   * Creates the mailbox type from its configuration. Akka calls this constructor through
   * reflection.
   */
  public EntityMailbox(ActorSystem.Settings settings, Config config) {
    this.config = config;
  }

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    if (owner.isEmpty() || system.isEmpty()) {
      throw new IllegalArgumentException("tidemark.failover.mailbox is for actors only");
    }
    MessageQueue queue =
        config.hasPath(INNER_MAILBOX_TYPE)
            ? createInnerMailboxType((ExtendedActorSystem) system.get()).create(owner, system)
            : new UnboundedDequeBasedMailbox.MessageQueue();
    return new LeaseCheckingQueue(owner.get(), EntityLeaseGate.of(system.get()), queue);
  }

  private MailboxType createInnerMailboxType(ExtendedActorSystem system) {
    String className = config.getString(INNER_MAILBOX_TYPE);
    try {
      return Class.forName(className, true, system.dynamicAccess().classLoader())
          .asSubclass(MailboxType.class)
          .getConstructor(ActorSystem.Settings.class, Config.class)
          .newInstance(system.settings(), config);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(
          "Cannot create the mailbox %s = %s. Check its name and settings"
              .formatted(INNER_MAILBOX_TYPE, className),
          e);
    }
  }

  /** Wraps another message queue, and makes it appear empty while the node has no lease. */
  public static final class LeaseCheckingQueue
      implements UnboundedDequeBasedMessageQueueSemantics, MessageQueue {
    private final ActorRef owner;
    private final EntityLeaseGate gate;
    private final MessageQueue queue;

    LeaseCheckingQueue(ActorRef owner, EntityLeaseGate gate, MessageQueue queue) {
      this.owner = owner;
      this.gate = gate;
      this.queue = queue;
      gate.customMailboxGuard().registerLeaseCheckingMailbox(owner);
    }

    @Override
    public void enqueue(ActorRef receiver, Envelope envelope) {
      if (envelope.message() != EntityLeaseGate.WAKE_UP) {
        queue.enqueue(receiver, envelope);
      }
    }

    @Override
    public void enqueueFirst(ActorRef receiver, Envelope envelope) {
      if (!(queue instanceof DequeBasedMessageQueueSemantics deque)) {
        throw new IllegalStateException(
            "%s uses a stash, so its %s must be a deque-based mailbox"
                .formatted(owner.path(), INNER_MAILBOX_TYPE));
      }
      deque.enqueueFirst(receiver, envelope);
    }

    @Override
    public @Nullable Envelope dequeue() {
      return hasMessages() ? queue.dequeue() : null;
    }

    @Override
    public boolean hasMessages() {
      return queue.hasMessages() && gate.admitOrWakeLater(owner);
    }

    @Override
    public int numberOfMessages() {
      return queue.numberOfMessages();
    }

    @Override
    public void cleanUp(ActorRef actor, MessageQueue deadLetters) {
      gate.customMailboxGuard().handleMailboxClosed(owner);
      queue.cleanUp(actor, deadLetters);
    }
  }
}
