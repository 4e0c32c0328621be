package io.tidemark.client;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.Behaviors;

/**
 * Wraps a {@link Producer} in an actor, for applications that prefer actor messages to {@code
 * CompletionStage}s.
 *
 * <pre>{@code
 * ActorRef<ProducerBehavior.Command<String, String>> producer =
 *     context.spawn(ProducerBehavior.create(settings), "producer");
 * producer.tell(new ProducerBehavior.Send<>(record, replyTo));
 * }</pre>
 *
 * <p>Records from one sender to one partition are written in order. When the actor is stopped, it
 * still writes the records that it has accepted, and replies to their senders.
 */
public final class ProducerBehavior {

  /** Commands of the producer actor. */
  public sealed interface Command<K, V> {}

  /**
   * Asks the actor to write a record.
   *
   * @param record the record to write
   * @param replyTo receives either {@link Sent} or {@link Failed}
   */
  public record Send<K, V>(ProducerRecord<K, V> record, ActorRef<? super Reply> replyTo)
      implements Command<K, V> {}

  /**
   * Asks the actor to send all buffered records without waiting for their batches to fill.
   *
   * @param replyTo receives {@code Done} after the replies to all earlier commands have been sent
   */
  public record Flush<K, V>(ActorRef<? super Done> replyTo) implements Command<K, V> {}

  /** The result of a send. */
  public sealed interface Reply {
    /** Returns the record that was sent, as the same instance. */
    ProducerRecord<?, ?> record();
  }

  /**
   * Reports that a record was acknowledged according to the {@code acks} setting.
   *
   * @param record the record that was sent
   * @param metadata where the record was written
   */
  public record Sent(ProducerRecord<?, ?> record, RecordMetadata metadata) implements Reply {}

  /**
   * Reports that a record was not acknowledged.
   *
   * @param record the record that was sent
   * @param cause a {@link ProducerException}, which says whether the record may have been written,
   *     or a {@link io.tidemark.serialization.SerializationException}
   */
  public record Failed(ProducerRecord<?, ?> record, Throwable cause) implements Reply {}

  private ProducerBehavior() {}

  /**
   * Returns the behavior of an actor that creates its own producer, and closes it when the actor
   * stops.
   */
  public static <K, V> Behavior<Command<K, V>> create(ProducerSettings<K, V> settings) {
    return Behaviors.setup(
        context -> {
          Producer<K, V> producer = Producer.create(settings);
          return Behaviors.receive(
              (same, command) -> {
                handleCommand(producer, command);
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

  private static <K, V> void handleCommand(Producer<K, V> producer, Command<K, V> command) {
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
