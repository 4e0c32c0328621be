package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.StashBuffer;
import io.tidemark.client.ConsumerSettings.OffsetReset;
import io.tidemark.client.internal.consumer.ActorIncarnation;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Consumes a partition into a typed actor, which gets the records as messages. It works for any
 * actor, whether or not it is sharded.
 *
 * <pre>{@code
 * record Consumed(PartitionEvent<String, Long> event) implements Command {}
 *
 * ActorConsumer.consume(settings, partition, StartPosition.BEGINNING, Consumed::new, behavior);
 * }</pre>
 *
 * <p>Both methods wrap a behavior, as {@code Behaviors.withTimers} does. They read for as long as
 * the actor's incarnation lives, so a restarted actor never gets a record that was meant for its
 * predecessor. Put {@code Behaviors.supervise} around them, and around the creation of the actor's
 * state, so that a restart begins again with both. An actor that is restarted inside of {@link
 * #consume} would continue without its state. It fails with an {@code IllegalStateException}
 * instead. So does an actor that is resumed after an exception before it has called {@link
 * PartitionEvent.Received#requestNext}, because it might never get another record. If a supervisor
 * further out resumes an actor that cannot consume any more, the actor is stopped.
 *
 * <p>They follow the partition's leader, and wait through outages of any length. If the partition
 * cannot be read, the actor fails with the exception. That is a {@link ReadException} if the topic
 * has been missing for 30 seconds or access is denied, and a {@link
 * io.tidemark.serialization.SerializationException} for a bad record, unless {@link
 * ConsumerSettings#withBadRecords} says otherwise. They use no consumer group, and ignore {@code
 * offset-reset}.
 */
public final class ActorConsumer {
  /** How many messages wait while an actor loads. Further messages are unhandled. */
  private static final int STASH_CAPACITY = 1_000;

  private ActorConsumer() {}

  /**
   * Returns a behavior that runs the given one, and sends it a partition's records in their order.
   * The actor gets one record at a time, and asks for the next with {@link
   * PartitionEvent.Received#requestNext}. Its other messages arrive as usual meanwhile.
   *
   * @param start where to begin, usually a stored {@link ConsumerRecord#nextPosition}
   * @param toMessage wraps each event in a message of the actor's protocol. It runs in the actor
   */
  public static <K, V, M> Behavior<M> consume(
      ConsumerSettings<K, V> settings,
      TopicPartition partition,
      StartPosition start,
      Function<PartitionEvent<K, V>, M> toMessage,
      Behavior<M> behavior) {
    requireNonNull(partition, "partition");
    requireNonNull(start, "start");
    requireNonNull(toMessage, "toMessage");
    ConsumerSettings<K, V> neverSkipping = settings.withOffsetReset(OffsetReset.FAIL);
    return ActorIncarnation.around(
        incarnation -> {
          new PartitionDelivery<>(neverSkipping, partition, incarnation, toMessage).start(start);
          return behavior;
        });
  }

  /**
   * Returns a behavior that reads a partition up to its end, and then becomes the behavior that the
   * function creates from each key's latest value. Use it to load the state that an actor has saved
   * in a compacted topic. Up to 1,000 messages are stashed meanwhile.
   *
   * @param createBehavior receives a map that it may keep and change. The map lacks the records
   *     without a key, and the keys whose latest record is a tombstone
   */
  @SuppressWarnings("unchecked") // Only the loading behavior gets a message of another type.
  public static <K, V, M> Behavior<M> load(
      ConsumerSettings<K, V> settings,
      TopicPartition partition,
      Function<Map<K, V>, Behavior<M>> createBehavior) {
    record Loaded() {}
    requireNonNull(partition, "partition");
    requireNonNull(createBehavior, "createBehavior");
    ConsumerSettings<K, V> neverSkipping = settings.withOffsetReset(OffsetReset.FAIL);
    Behavior<Object> loading =
        ActorIncarnation.around(
            incarnation -> {
              Map<K, V> values = new HashMap<>();
              incarnation
                  .run(
                      PartitionFeed.withoutGroup(
                              neverSkipping, partition, new StartPosition.Earliest())
                          .sourceUpToEnd()
                          .via(new DeserializeStage<>(neverSkipping, (fetched, record) -> record))
                          .map(record -> update(values, record)))
                  .whenComplete(
                      (done, failure) -> {
                        if (failure == null) {
                          incarnation.send(Loaded::new);
                        } else {
                          incarnation.fail(failure);
                        }
                      });
              return Behaviors.withStash(
                  STASH_CAPACITY,
                  stash ->
                      Behaviors.receive(Object.class)
                          .onMessage(
                              Loaded.class,
                              loaded -> {
                                incarnation.end();
                                return unstashInto(
                                    stash, (Behavior<Object>) createBehavior.apply(values));
                              })
                          .onAnyMessage(message -> stashIfPossible(stash, message))
                          .build());
            });
    return (Behavior<M>) loading;
  }

  private static <K, V> Map<K, V> update(Map<K, V> values, ConsumerRecord<K, V> record) {
    if (record.key() != null) {
      values.compute(record.key(), (key, previous) -> record.value());
    }
    return values;
  }

  /**
   * Becomes the behavior, and passes it the stashed messages. Akka signals a stop or a failure
   * during {@code unstashAll} only to the behavior that is stashing, so the new one is told here.
   */
  private static Behavior<Object> unstashInto(
      StashBuffer<Object> stash, Behavior<Object> behavior) {
    return Behaviors.setup(
        context -> {
          Behavior<Object> current = Behavior.start(behavior, context);
          while (stash.nonEmpty() && Behavior.isAlive(current)) {
            Behavior<Object> next;
            try {
              next = stash.unstash(current, 1, message -> message);
            } catch (RuntimeException e) {
              Behavior.interpretSignal(current, context, PostStop.instance());
              throw e;
            }
            if (!Behavior.isAlive(next)) {
              Behavior.interpretSignal(current, context, PostStop.instance());
            }
            current = next;
          }
          return current;
        });
  }

  private static Behavior<Object> stashIfPossible(StashBuffer<Object> stash, Object message) {
    if (stash.isFull()) {
      return Behaviors.unhandled();
    }
    stash.stash(message);
    return Behaviors.same();
  }
}
