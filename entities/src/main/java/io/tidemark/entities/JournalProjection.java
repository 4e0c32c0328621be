package io.tidemark.entities;

import akka.Done;
import akka.NotUsed;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.Behavior;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.KillSwitches;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.Source;
import io.tidemark.cluster.internal.journal.JournalRecord.State;
import io.tidemark.cluster.internal.journal.JournalTopic;
import io.tidemark.cluster.internal.journal.SerializedPayload;
import io.tidemark.cluster.internal.journal.StreamId;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.handler.EventHandlerRunner;
import io.tidemark.entities.internal.handler.ReaderRestarter;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.journal.ProjectionSlot;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * A projection that keeps its offset in the journal, so it needs no database. It runs on one node
 * of the cluster. Its handler gets each event at least once, and an entity's events in their order.
 */
public final class JournalProjection {
  static final String ENTITY_TYPE = "tidemark-projection";

  /** Also counts those that do not match. A save is a record, too, so few must not cause one. */
  private static final int MAX_UNSAVED_RECORDS = 1_000;

  private record Progress(JournalOffset offset, boolean hasEvents) {}

  private record Saved(long revision, JournalOffset offset) {}

  private final ReplicatedJournal journal;
  private final JournalStores stores;
  private final String name;

  /** Shows a migration which events the projection needs. */
  private final String tag;

  private final EventHandlerRunner<?, Done> handling;
  private final SharedKillSwitch running = KillSwitches.shared("projection");
  private final Source<Object, NotUsed> stream;

  private JournalProjection(
      ReplicatedJournal journal,
      String name,
      String entityType,
      EventHandlerRunner<?, Done> handling) {
    this.tag = JournalStores.PROJECTION_PREFIX + entityType;
    this.journal = journal;
    this.stores = journal.stores();
    this.name = name;
    this.handling = handling;
    this.stream =
        ReaderRestarter.forEver("Projection " + ReaderRestarter.uniqueName(stores, name), this::run)
            .<Object>map(saved -> saved)
            .via(running.flow());
  }

  /**
   * Call it on each node, with the same arguments. A new name starts at the first event. If the
   * handler fails, the projection retries that event, and the cluster's status names it. Other
   * partitions continue.
   *
   * @param name of letters, digits, '.', '_' and '-'
   * @param entityType the part of the persistence IDs before the bar. Another type needs a new name
   * @param handler the next event waits for its stage. After 30 s, only the events of the same
   *     partition do
   * @param <E> type of events
   * @throws IllegalStateException if this node has started it
   */
  public static <E> JournalProjection start(
      ClassicActorSystemProvider system,
      String name,
      String entityType,
      Function<EventEnvelope<E>, CompletionStage<?>> handler) {
    return start(system, JournalStores.DEFAULT_BLOCK, name, entityType, handler);
  }

  /**
   * The same for a further journal; see {@link ReplicatedJournal#get(ClassicActorSystemProvider,
   * String)}. With {@link JournalQueries#AFTER_MIGRATION} as the block, it skips migrated events.
   */
  public static <E> JournalProjection start(
      ClassicActorSystemProvider system,
      String configPath,
      String name,
      String entityType,
      Function<EventEnvelope<E>, CompletionStage<?>> handler) {
    ReplicatedJournal journal = ReplicatedJournal.get(system, configPath);
    String unique = ReaderRestarter.uniqueName(journal.stores(), name);

    EventHandlerRunner<E, Done> handling =
        new EventHandlerRunner<>(
            journal.stores(),
            "projection/" + name,
            entityType,
            JournalStores.isAfterMigration(configPath),
            it -> handler.apply(it).thenApply(done -> Done.getInstance()));
    JournalProjection projection = new JournalProjection(journal, name, entityType, handling);
    ProjectionSlot slot = journal.stores().projectionSlot(name);
    if (!slot.occupy(projection.stream)) {
      throw new IllegalStateException(
          "projection '%s' already runs on this node; stop it first, or choose another name"
              .formatted(unique));
    }
    Behavior<Object> singleton = ReaderRestarter.inActor(slot.streams());
    ClusterSingleton.get(journal.stores().system())
        .init(
            SingletonActor.of(
                    ActorFailurePolicy.RESTART.supervise(singleton), ENTITY_TYPE + "-" + unique)
                .withStopMessage("stop"));
    return projection;
  }

  public CompletionStage<Done> stop() {
    stores.projectionSlot(name).vacate(stream);
    running.shutdown();
    return stores.pool().deliver(handling.invoker().stop());
  }

  /**
   * Completes when the handler has had all events that an entity has now. Works on any node.
   *
   * @param timeout then the stage fails with a {@link JournalException}
   */
  public CompletionStage<Done> awaitEventsOf(String persistenceId, Duration timeout) {
    return journal.awaitProjection(
        persistenceId, () -> stored().thenApply(JournalProjection::offsetIn), timeout, true);
  }

  /**
   * Lets it pass the event at which it fails, within 5 s. Works on any node. The stage fails with a
   * {@link JournalException} if it does not fail at this event.
   */
  public CompletionStage<Done> skip(String persistenceId, long sequenceNr) {
    return handling.skip(persistenceId, sequenceNr);
  }

  private Source<Saved, NotUsed> run() {
    return Source.completionStage(
            stored()
                .thenCompose(
                    state -> Node.of(stores.system()).whenReleased().thenApply(it -> state)))
        .map(
            state ->
                new Saved(
                    state.map(State::revision).orElse(0L),
                    JournalOffset.startOf(
                        offsetIn(state).orElse(Offset.noOffset()),
                        stores.journal(),
                        0,
                        StreamId.SLICES - 1)))
        .flatMapConcat(this::runFrom);
  }

  private Source<Saved, NotUsed> runFrom(Saved start) {
    return Source.from(start.offset().starts().entrySet())
        .flatMapMerge(
            JournalTopic.MAX_PARTITIONS,
            it -> handling.partition(it.getKey(), it.getValue().position()))
        .scan(
            new Progress(start.offset(), false),
            (before, it) ->
                new Progress(before.offset().with(it.partition(), it.after(), 0), it.hasRecord()))
        .batch(
            MAX_UNSAVED_RECORDS,
            it -> it,
            (older, newer) -> new Progress(newer.offset(), older.hasEvents() || newer.hasEvents()))
        .foldAsync(
            start,
            (saved, it) ->
                it.hasEvents()
                        || it.offset().records() - saved.offset().records() >= MAX_UNSAVED_RECORDS
                    ? save(saved.revision(), it.offset())
                    : CompletableFuture.completedFuture(saved));
  }

  /** The revision fences an instance on another node. */
  private CompletionStage<Saved> save(long revision, JournalOffset offset) {
    JournalOffsetSerializer codec = new JournalOffsetSerializer();
    SerializedPayload bytes =
        new SerializedPayload(
            codec.identifier(), codec.manifest(offset), ByteBuffer.wrap(codec.toBinary(offset)));
    long now = System.currentTimeMillis();
    return stores
        .call(it -> it.states().put(ENTITY_TYPE + "|" + name, revision + 1, now, tag, bytes))
        .thenApply(done -> new Saved(revision + 1, offset));
  }

  private CompletionStage<Optional<State>> stored() {
    return stores.call(it -> it.states().get(ENTITY_TYPE + "|" + name));
  }

  private static Optional<Offset> offsetIn(Optional<State> state) {
    return state.flatMap(State::value).map(it -> JournalOffset.of(it.bytes()));
  }
}
