package io.tidemark.example.cart;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import akka.persistence.state.DurableStateStoreRegistry;
import akka.persistence.state.javadsl.DurableStateUpdateStore;
import akka.persistence.state.javadsl.GetObjectResult;
import akka.stream.Materializer;
import akka.stream.RestartSettings;
import akka.stream.javadsl.RestartSource;
import akka.stream.javadsl.Source;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.ReplicatedJournal;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Passes the events of one entity type to a handler, at least once and one at a time. It keeps its
 * offset as a durable state in the journal, so it needs no database.
 */
final class EventReader<E> {
  private static final RestartSettings BACKOFF =
      RestartSettings.create(Duration.ofSeconds(1), Duration.ofSeconds(10), 0.2);

  private final ActorSystem<?> system;
  private final String name;
  private final String entityType;
  private final Function<EventEnvelope<E>, CompletionStage<Done>> handler;

  EventReader(
      ActorSystem<?> system,
      String name,
      String entityType,
      Function<EventEnvelope<E>, CompletionStage<Done>> handler) {
    this.system = system;
    this.name = name;
    this.entityType = entityType;
    this.handler = handler;
  }

  /** Runs the reader on one node of the cluster. Call this method on every node. */
  void start() {
    Behavior<Void> reader =
        Behaviors.setup(
            context -> {
              // The stream uses the actor's own materializer, so it stops when the actor stops.
              RestartSource.withBackoff(BACKOFF, this::resume)
                  .run(Materializer.createMaterializer(context));
              return Behaviors.empty();
            });
    ClusterSingleton.get(system).init(SingletonActor.of(reader, name));
  }

  private Source<Done, NotUsed> resume() {
    return Source.completionStage(offsetStore().getObject(offsetId()))
        .flatMapConcat(this::handleEventsAfter);
  }

  private Source<Done, NotUsed> handleEventsAfter(GetObjectResult<Offset> stored) {
    AtomicLong revision = new AtomicLong(stored.revision());
    return JournalQueries.get(system)
        .<E>eventsBySlices(entityType, 0, 1023, stored.value().orElse(Offset.noOffset()))
        .mapAsync(1, envelope -> handler.apply(envelope).thenApply(done -> envelope.offset()))
        // A failure would drop the offsets that wait to be saved, so log it and complete instead.
        .log(name)
        .recoverWithRetries(1, Throwable.class, Source::empty)
        .groupedWithin(100, Duration.ofMillis(500))
        .mapAsync(1, offsets -> saveLast(offsets, revision.incrementAndGet()));
  }

  private CompletionStage<Done> saveLast(List<Offset> offsets, long revision) {
    return offsetStore().upsertObject(offsetId(), revision, offsets.get(offsets.size() - 1), "");
  }

  private String offsetId() {
    return "ReaderOffset|" + name;
  }

  @SuppressWarnings("unchecked")
  private DurableStateUpdateStore<Offset> offsetStore() {
    return DurableStateStoreRegistry.get(system)
        .getDurableStateStoreFor(DurableStateUpdateStore.class, ReplicatedJournal.STATE_STORE);
  }
}
