package io.tidemark.client;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.Behaviors;

/**
 * A producer as an actor, which answers each command. Commands of one sender are written in order.
 * When it is stopped, it still writes and answers all accepted commands.
 */
public final class ProducerBehavior {

  /** Commands of the producer actor. */
  public sealed interface Command<K, V> {}

  /** Writes a record. The reply comes after it is acknowledged or has failed. */
  public record Send<K, V>(ProducerRecord<K, V> record, ActorRef<? super Reply> replyTo)
      implements Command<K, V> {}

  /**
   * Sends all waiting records without waiting for more. The reply comes after the replies to all
   * earlier commands.
   */
  public record Flush<K, V>(ActorRef<? super Done> replyTo) implements Command<K, V> {}

  /** The result of a send. */
  public sealed interface Reply {
    /** The same object that was sent. */
    ProducerRecord<?, ?> record();
  }

  /** The record is acknowledged according to the acks setting. */
  public record Sent(ProducerRecord<?, ?> record, RecordMetadata metadata) implements Reply {}

  /**
   * The record was not acknowledged.
   *
   * @param cause a {@link ProducerException}, which says whether the record may have been written,
   *     or a {@link io.tidemark.serialization.SerializationException}
   */
  public record Failed(ProducerRecord<?, ?> record, Throwable cause) implements Reply {}

  private ProducerBehavior() {}

  public static <K, V> Behavior<Command<K, V>> create(ProducerSettings<K, V> settings) {
    return Behaviors.setup(
        context -> {
          Producer<K, V> producer = Producer.create(settings);
          return Behaviors.receive(
              (same, command) -> {
                perform(producer, command);
                return Behaviors.same();
              },
              (same, signal) -> {
                if (signal instanceof PostStop) {
                  producer.close();
                }
                return Behaviors.same();
              });
        });
  }

  private static <K, V> void perform(Producer<K, V> producer, Command<K, V> command) {
    if (command instanceof Send<K, V> send) {
      ProducerRecord<K, V> record = send.record();
      producer
          .send(record)
          .whenComplete(
              (metadata, failure) ->
                  send.replyTo()
                      .tell(
                          failure == null
                              ? new Sent(record, metadata)
                              : new Failed(record, failure)));
    } else if (command instanceof Flush<K, V> flush) {
      producer.flush().thenAccept(flush.replyTo()::tell);
    } else {
      throw new IllegalArgumentException("unknown command " + command);
    }
  }
}
