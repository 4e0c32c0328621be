package io.tidemark.entities;

import akka.Done;
import akka.NotUsed;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.Behavior;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.ClusterSingletonSettings;
import akka.cluster.typed.SingletonActor;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.KillSwitches;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.Source;
import io.tidemark.cluster.internal.HostSettingsCheck;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.handler.EventHandlerRunner;
import io.tidemark.entities.internal.handler.ReaderRestarter;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.journal.ProjectionSlot;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Passes the events of one entity type to a handler, typically to maintain a read model. The
 * projection stores its offset in the replicated journal, so it needs no database.
 *
 * <pre>{@code
 * JournalProjection totals =
 *     JournalProjection.<Deposited>start(
 *         system, "totals", "Account", envelope -> readModel.update(envelope));
 * }</pre>
 *
 * <p>The projection runs as a cluster singleton. It delivers each entity's events in order and at
 * least once, so the handler must be idempotent. If the handler fails, the event is reported in the
 * cluster's status, and retried until it succeeds or you {@link #skip} it. Later events of the same
 * journal partition wait, while other partitions continue.
 */
public final class JournalProjection {
  static final String ENTITY_TYPE = "tidemark-projection";

  /**
   * How many irrelevant records may pass before the offset is saved. Saving appends a record
   * itself, so saving after each one would keep an idle journal growing forever.
   */
  private static final int MAX_UNSAVED_RECORDS = 1_000;

  private record Progress(JournalOffset offset, boolean hasEvents) {}

  private record Saved(long revision, JournalOffset offset) {}

  private final ReplicatedJournal journal;
  private final JournalStores stores;
  private final String name;

  /** The tag of the stored offset, which tells a journal migration the projection's entity type. */
  private final String tag;

  private final EventHandlerRunner<?, Done> runner;
  private final SharedKillSwitch running = KillSwitches.shared("projection");
  private final Source<Object, NotUsed> stream;

  private JournalProjection(
      ReplicatedJournal journal,
      String name,
      String entityType,
      EventHandlerRunner<?, Done> runner) {
    this.tag = JournalStores.PROJECTION_PREFIX + entityType;
    this.journal = journal;
    this.stores = journal.stores();
    this.name = name;
    this.runner = runner;
    this.stream =
        ReaderRestarter.restartWithBackoff(
                "Projection " + ReaderRestarter.uniqueName(stores, name), this::run)
            .<Object>map(saved -> saved)
            .via(running.flow());
  }

  /**
   * Starts a projection and returns immediately. Call it on every node with the same arguments. A
   * projection with a new name begins at the first event, and otherwise resumes from its stored
   * offset.
   *
   * @param name 1 to 100 ASCII letters, digits, dots, underscores or hyphens
   * @param entityType the part of the persistence IDs before the {@code |}. To change it, you must
   *     also choose a new name
   * @param handler processes one event at a time. If its stage takes more than 30 seconds, events
   *     of other partitions no longer wait for it
   * @param <E> the type of events
   * @throws IllegalArgumentException if the name is invalid
   * @throws IllegalStateException if a projection with this name is already started on this node
   */
  public static <E> JournalProjection start(
      ClassicActorSystemProvider system,
      String name,
      String entityType,
      Function<EventEnvelope<E>, CompletionStage<?>> handler) {
    return start(system, JournalStores.DEFAULT_BLOCK, name, entityType, handler);
  }

  /**
   * Like {@link #start(ClassicActorSystemProvider, String, String, Function)}, but for a specific
   * journal.
   *
   * @param configPath the path of an {@linkplain ReplicatedJournal#get(ClassicActorSystemProvider,
   *     String) additional journal}, or {@link JournalQueries#AFTER_MIGRATION} to skip the events
   *     that a journal migration has copied
   */
  public static <E> JournalProjection start(
      ClassicActorSystemProvider system,
      String configPath,
      String name,
      String entityType,
      Function<EventEnvelope<E>, CompletionStage<?>> handler) {
    ReplicatedJournal journal = ReplicatedJournal.get(system, configPath);
    String unique = ReaderRestarter.uniqueName(journal.stores(), name);

    EventHandlerRunner<E, Done> runner =
        new EventHandlerRunner<>(
            journal.stores(),
            "projection/" + name,
            entityType,
            JournalStores.isAfterMigration(configPath),
            envelope ->
                ForeignStages.detach(handler.apply(envelope))
                    .thenApply(done -> Done.getInstance()));
    JournalProjection projection = new JournalProjection(journal, name, entityType, runner);
    ProjectionSlot slot = journal.stores().projectionSlot(name);
    if (!slot.occupy(projection.stream)) {
      throw new IllegalStateException(
          "projection '%s' already runs on this node; stop it first, or choose another name"
              .formatted(unique));
    }
    Behavior<Object> singleton = ReaderRestarter.inActor(slot.streams());
    // Without the role, the singleton would belong to the oldest member, which may have no
    // Tidemark.
    ClusterSingletonSettings onNodes =
        ClusterSingletonSettings.create(journal.stores().system()).withRole(HostSettingsCheck.ROLE);
    ClusterSingleton.get(journal.stores().system())
        .init(
            SingletonActor.of(
                    ActorFailurePolicy.RESTART.supervise(singleton), ENTITY_TYPE + "-" + unique)
                .withSettings(onNodes)
                .withStopMessage("stop"));
    return projection;
  }

  /**
   * Stops delivering events to this node's handler. The stored offset is kept, and you can start
   * the projection again under the same name. Calling this method again has no further effect.
   *
   * <p>Call it on every node, as you do with {@code start}. It does not move the cluster singleton:
   * if this node hosts the singleton, the projection pauses until you start it here again or the
   * node leaves the cluster.
   *
   * @return a stage that completes when the handler's current invocation has finished or has run
   *     for 30 seconds. No further event is delivered after that
   */
  public CompletionStage<Done> stop() {
    stores.projectionSlot(name).vacate(stream);
    running.shutdown();
    return stores.pool().deliver(runner.invoker().stop());
  }

  /**
   * Waits until the handler has processed all events that an entity has persisted so far, so that
   * you can read your own writes from the read model. You can call it on any node.
   *
   * @param timeout how long to wait before the stage fails with a {@link JournalException}
   */
  public CompletionStage<Done> awaitEventsOf(String persistenceId, Duration timeout) {
    return journal.awaitProjection(
        persistenceId, () -> stored().thenApply(JournalProjection::offsetIn), timeout, true);
  }

  /**
   * Skips an event that keeps failing. You can call it on any node, and the projection continues at
   * its next retry, within 5 seconds.
   *
   * @param sequenceNr the event's sequence number, as shown in the cluster's status
   * @return a stage that completes when the decision is stored, or fails with a {@link
   *     JournalException} if the projection is not failing at this event
   */
  public CompletionStage<Done> skip(String persistenceId, long sequenceNr) {
    return runner.skip(persistenceId, sequenceNr);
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
            partitionStart ->
                runner.partition(partitionStart.getKey(), partitionStart.getValue().position()))
        .scan(
            new Progress(start.offset(), false),
            (before, handled) ->
                new Progress(
                    before.offset().with(handled.partition(), handled.after(), 0),
                    handled.hasRecord()))
        .batch(
            MAX_UNSAVED_RECORDS,
            it -> it,
            (older, newer) -> new Progress(newer.offset(), older.hasEvents() || newer.hasEvents()))
        .foldAsync(
            start,
            (saved, progress) ->
                progress.hasEvents()
                        || progress.offset().records() - saved.offset().records()
                            >= MAX_UNSAVED_RECORDS
                    ? save(saved.revision(), progress.offset())
                    : CompletableFuture.completedFuture(saved));
  }

  /**
   * Saves the offset. The revision check fails if an instance on another node has saved one
   * meanwhile.
   */
  private CompletionStage<Saved> save(long revision, JournalOffset offset) {
    JournalOffsetSerializer codec = new JournalOffsetSerializer();
    SerializedPayload bytes =
        new SerializedPayload(
            codec.identifier(), codec.manifest(offset), ByteBuffer.wrap(codec.toBinary(offset)));
    long now = System.currentTimeMillis();
    return stores
        .call(
            started ->
                started.states().put(ENTITY_TYPE + "|" + name, revision + 1, now, tag, bytes))
        .thenApply(done -> new Saved(revision + 1, offset));
  }

  private CompletionStage<Optional<State>> stored() {
    return stores.call(started -> started.states().get(ENTITY_TYPE + "|" + name));
  }

  private static Optional<Offset> offsetIn(Optional<State> state) {
    return state.flatMap(State::value).map(it -> JournalOffset.of(it.bytes()));
  }
}
