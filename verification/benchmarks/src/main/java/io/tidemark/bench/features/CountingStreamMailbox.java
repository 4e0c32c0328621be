package io.tidemark.bench.features;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.dispatch.Envelope;
import akka.dispatch.MailboxType;
import akka.dispatch.MessageQueue;
import akka.dispatch.UnboundedMailbox;
import com.typesafe.config.Config;
import java.util.concurrent.atomic.LongAdder;
import scala.Option;

/**
 * A mailbox that counts the messages of Akka's streams. The agent that counts actor messages
 * ignores those of streams, so it would miss a stream that is woken for each record.
 */
public final class CountingStreamMailbox implements MailboxType {
  /** The JVM option that installs this mailbox. */
  public static final String JVM_OPTION =
      "-Dakka.stream.materializer.mailbox.mailbox-type=" + CountingStreamMailbox.class.getName();

  private static final LongAdder MESSAGES = new LongAdder();

  /** Akka calls this constructor. */
  public CountingStreamMailbox(ActorSystem.Settings settings, Config config) {}

  static long messageCount() {
    return MESSAGES.sum();
  }

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    return new UnboundedMailbox.MessageQueue() {
      @Override
      public void enqueue(ActorRef receiver, Envelope message) {
        MESSAGES.increment();
        super.enqueue(receiver, message);
      }
    };
  }
}
