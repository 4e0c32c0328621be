package io.tidemark.entities;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.Materializer;
import akka.stream.javadsl.Source;
import io.tidemark.cluster.journal.JournalRecord.State;
import io.tidemark.cluster.journal.Payload;
import io.tidemark.cluster.journal.StreamId;
import io.tidemark.common.JournalException;
import io.tidemark.entities.journal.Stores;
import io.tidemark.supervision.OnFailure;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * A projection that keeps its offset in the journal, so it needs no database. It runs on one node
 * of the cluster. Its handler gets each event at least once, and an entity's events in their order.
 */
public final class JournalProjection {
  private static final String ENTITY_TYPE = "tidemark-projection";
  private static final int MAX_UNSAVED_EVENTS = 1_000;

  private final ActorSystem<?> system;
  private final String name;
  private final Stores stores;

  private JournalProjection(ActorSystem<?> system, String name) {
    this.system = system;
    this.name = Restarts.checked(name);
    this.stores = Stores.of(system);
  }

  /**
   * Call it on each node, with the same arguments. A new name starts at the first event. If the
   * handler fails, the projection logs it, and restarts at its stored offset.
   *
   * @param name of letters, digits, '.', '_' and '-'
   * @param entityType the part of the persistence IDs before the bar
   * @param handler the next event waits for its stage
   * @param <E> type of events
   */
  public static <E> JournalProjection start(
      ActorSystem<?> system,
      String name,
      String entityType,
      Function<EventEnvelope<E>, CompletionStage<?>> handler) {
    JournalProjection projection = new JournalProjection(system, name);
    Behavior<Object> running =
        Behaviors.setup(
            context -> {
              // The stream ends with this actor.
              Restarts.forEver("Projection " + name, () -> projection.run(entityType, handler))
                  .run(Materializer.createMaterializer(context));
              return Behaviors.receiveMessage(stop -> Behaviors.stopped());
            });
    ClusterSingleton.get(system)
        .init(
            SingletonActor.of(OnFailure.RESTART.supervise(running), ENTITY_TYPE + "-" + name)
                .withStopMessage("stop"));
    return projection;
  }

  /**
   * Completes when the handler has had all events that an entity has now. Works on any node.
   *
   * @param timeout then the stage fails with a {@link JournalException}
   */
  public CompletionStage<Done> awaitEventsOf(String persistenceId, Duration timeout) {
    return ReplicatedJournal.get(system)
        .awaitProjection(
            persistenceId, () -> stored().thenApply(JournalProjection::offsetIn), timeout);
  }

  private <E> Source<Long, NotUsed> run(
      String entityType, Function<EventEnvelope<E>, CompletionStage<?>> handler) {
    return Source.completionStage(stored())
        .flatMapConcat(
            state ->
                JournalQueries.get(system)
                    .<E>eventsBySlices(
                        entityType,
                        0,
                        StreamId.SLICES - 1,
                        offsetIn(state).orElse(Offset.noOffset()))
                    .mapAsync(1, it -> handler.apply(it).thenApply(done -> it.offset()))
                    .batch(MAX_UNSAVED_EVENTS, offset -> offset, (older, newer) -> newer)
                    .foldAsync(state.map(State::revision).orElse(0L), this::save));
  }

  /** The revision fences an instance on another node. */
  private CompletionStage<Long> save(long revision, Offset offset) {
    JournalOffsetSerializer codec = new JournalOffsetSerializer();
    Payload bytes =
        new Payload(
            codec.identifier(), codec.manifest(offset), ByteBuffer.wrap(codec.toBinary(offset)));
    long now = System.currentTimeMillis();
    return stores
        .call(
            it -> it.states().put(ENTITY_TYPE + "|" + name, revision + 1, now, ENTITY_TYPE, bytes))
        .thenApply(done -> revision + 1);
  }

  private CompletionStage<Optional<State>> stored() {
    return stores.call(it -> it.states().get(ENTITY_TYPE + "|" + name));
  }

  private static Optional<Offset> offsetIn(Optional<State> state) {
    return state.flatMap(State::value).map(it -> JournalOffset.of(it.bytes()));
  }
}
