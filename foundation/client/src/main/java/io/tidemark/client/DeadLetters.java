package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import akka.NotUsed;
import akka.japi.Pair;
import akka.stream.ActorAttributes;
import akka.stream.Supervision;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.FlowWithContext;
import io.tidemark.client.ConsumerSettings.BadRecords;
import io.tidemark.client.internal.core.consumer.HandlerRetryPolicy;
import io.tidemark.internal.dispatch.ForeignStages;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Moves the records that the application cannot process to a dead-letter topic, so that one such
 * record does not stop its partition forever.
 *
 * <pre>{@code
 * Consumer.sourceWithOffsetContext(settings, Subscriptions.topics("orders"))
 *     .via(DeadLetters.flowWithContext(settings, 8, 3, Duration.ofSeconds(1), this::bill))
 * }</pre>
 *
 * <p>Invariant: a record's context, such as its offset, leaves the flow only after the handler has
 * succeeded or the dead letter is stored.
 */
public final class DeadLetters {
  private DeadLetters() {}

  /**
   * Returns a flow that calls a handler for each record and keeps the order, like {@code mapAsync}.
   * If the handler throws or its stage fails, the flow calls it again. After the last attempt, the
   * flow copies the record's original bytes to the dead-letter topic. It emits the handler's
   * result, which is empty for a dead letter or a result of null.
   *
   * <p>Whatever its supervision strategy is, the stream fails if the dead letter cannot be stored.
   * It also fails, without a dead letter, if the handler's failure is caused by an {@link Error} or
   * an interrupt, or if the client or its actor system is shutting down.
   *
   * @param settings the consumer's settings, with {@link ConsumerSettings#withDeadLetterTopic}
   * @param parallelism how many records are handled at a time
   * @param attempts how often the handler is called for one record at most
   * @param backoff the pause before the second attempt, up to a minute. Each further pause is twice
   *     as long, up to a minute
   * @throws IllegalArgumentException if the settings have no dead-letter topic, or an argument is
   *     out of range
   */
  public static <K, V, R, C>
      FlowWithContext<ConsumerRecord<K, V>, C, Optional<R>, C, NotUsed> flowWithContext(
          ConsumerSettings<K, V> settings,
          int parallelism,
          int attempts,
          Duration backoff,
          Function<ConsumerRecord<K, V>, CompletionStage<R>> handler) {
    requireNonNull(handler, "handler");
    if (settings.badRecords() != BadRecords.DEAD_LETTER) {
      throw new IllegalArgumentException(
          "the consumer's settings do not write dead letters; call withDeadLetterTopic");
    }
    if (parallelism < 1) {
      throw new IllegalArgumentException(
          "invalid parallelism of %s; allowed: at least 1".formatted(parallelism));
    }
    var policy = new HandlerRetryPolicy(attempts, backoff);
    Flow<Pair<ConsumerRecord<K, V>, C>, Pair<Optional<R>, C>, ?> flow =
        Flow.fromMaterializer(
            (materializer, attributes) ->
                flowOf(new RetryingHandler<>(settings, policy, handler), parallelism));
    return FlowWithContext.fromPairs(flow.mapMaterializedValue(ignored -> NotUsed.getInstance()));
  }

  private static <K, V, R, C>
      Flow<Pair<ConsumerRecord<K, V>, C>, Pair<Optional<R>, C>, NotUsed> flowOf(
          RetryingHandler<K, V, R> handler, int parallelism) {
    return Flow.<Pair<ConsumerRecord<K, V>, C>>create()
        .mapAsync(
            parallelism,
            it -> handler.handle(it.first()).thenApply(result -> Pair.create(result, it.second())))
        .watchTermination(
            (notUsed, end) -> {
              ForeignStages.detachInline(end).whenComplete((done, failure) -> handler.close());
              return notUsed;
            })
        // A resuming strategy would drop a record that is neither handled nor a dead letter.
        .addAttributes(ActorAttributes.withSupervisionStrategy(Supervision.getStoppingDecider()));
  }
}
