package io.tidemark.entities;

import akka.Done;
import akka.NotUsed;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.annotation.ApiMayChange;
import akka.japi.Pair;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.cluster.internal.hosting.NodeJournal;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.EntityPurge;
import io.tidemark.entities.internal.journal.EventEnvelopeFactory;
import io.tidemark.entities.internal.journal.JournalPlugin;
import io.tidemark.entities.internal.journal.JournalPluginSettings;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.journal.PayloadSerialization;
import io.tidemark.entities.internal.query.JournalSources;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotRange;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.store.EventReplay;
import io.tidemark.internal.entityjournal.store.SnapshotStore;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.internal.stream.StreamHead;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Operations on the replicated journal that Akka Persistence does not offer: erasing an entity, and
 * reading a past state. This class is thread-safe. If an operation on the journal fails, its stage
 * fails with a {@link JournalException}.
 *
 * <pre>{@code
 * CompletionStage<Done> erased = ReplicatedJournal.get(system).purge("Customer|alice");
 * }</pre>
 */
@ApiMayChange
public final class ReplicatedJournal {
  /**
   * The ID of the durable state plugin, with which {@code DurableStateStoreRegistry} provides its
   * queries.
   */
  public static final String STATE_STORE = "tidemark.entities.state-store";

  private final ActorSystem<?> system;
  private final JournalPluginSettings settings;
  private final JournalStores stores;
  private final boolean searchesOtherJournals;

  private ReplicatedJournal(
      ActorSystem<?> system, JournalPluginSettings settings, boolean searchesOtherJournals) {
    this.system = system;
    this.settings = settings;
    this.searchesOtherJournals = searchesOtherJournals;
    this.stores = JournalStores.of(system, settings);
  }

  /**
   * Returns the default journal. It starts the system's Tidemark node if necessary, without waiting
   * for the node to become ready.
   */
  public static ReplicatedJournal get(ClassicActorSystemProvider system) {
    return get(system, JournalPlugin.ID);
  }

  /**
   * Returns the journal that a plugin names in its setting {@code journal-name}, for applications
   * that store groups of entities separately.
   *
   * @param pluginId the ID of a journal plugin or a query plugin, which also determines the event
   *     adapters for {@link #stateAt}
   * @throws IllegalArgumentException if the configuration has no such plugin of the replicated
   *     journal
   */
  public static ReplicatedJournal get(ClassicActorSystemProvider system, String pluginId) {
    ActorSystem<?> typed = Adapter.toTyped(system.classicSystem());
    var settings = JournalPluginSettings.of(typed.settings().config(), pluginId);
    return new ReplicatedJournal(typed, settings, /* searchesOtherJournals= */ true);
  }

  /**
   * Returns the same journal, but its purges neither read nor erase anything in other journals. Use
   * it if several journals have the same persistence ID, for example one for each tenant. If the
   * entity's snapshot store names another journal, you must purge the ID there as well.
   */
  public ReplicatedJournal withoutOtherJournals() {
    return new ReplicatedJournal(system, settings, /* searchesOtherJournals= */ false);
  }

  /**
   * Erases an entity's events, snapshots, durable state and sequence number, even if its snapshot
   * store names another replicated journal. Stop the entity first. If another journal has data with
   * this ID that may belong to a different entity, nothing is erased, and the stage fails with
   * {@link ErrorCode#INVALID_REQUEST}. Use {@link #withoutOtherJournals} in that case.
   *
   * <p>Once the stage has completed, a recovery finds nothing, and queries on all nodes emit no
   * more of the entity's data. A projection or another query that has not yet reached the entity's
   * events therefore never receives them. If it must, purge from its handler, when it has handled
   * the entity's last event.
   *
   * <p>Compaction removes the bytes from disk later. A purge takes about a second, so run purges in
   * parallel if you have many. If the stage fails for another reason, call this method again.
   */
  public CompletionStage<Done> purge(String persistenceId) {
    EntityPurge purge = new EntityPurge(persistenceId);
    CompletionStage<?> erased =
        stores.call(started -> purge.run(started.partitions(), this::otherJournals));
    return stores
        .applicationPool()
        .deliver(
            erased.thenCompose(done -> SharedJournalReader.of(stores).awaitPurgeLeaseExpiry()));
  }

  private Stream<NodeJournal> otherJournals() {
    return Services.of(Node.of(system)).journals().all().stream()
        .filter(it -> searchesOtherJournals && !it.journal().topic().equals(stores.topic()));
  }

  /**
   * Computes the state that an event-sourced entity had at a point in time, by replaying its
   * events. If its first events were deleted, or its history begins with a snapshot, the replay
   * starts from a snapshot that was saved by that time. Without such a snapshot, the stage fails
   * with {@link ErrorCode#SNAPSHOT_NOT_FOUND}.
   *
   * @param moment the inclusive end of the replay, according to the clocks of the nodes that wrote
   *     the events
   * @param emptyState the state before the first event, which is also the result for an unknown
   *     entity
   * @param eventHandler returns the next state. The event adapters from the configuration have been
   *     applied to its events, but the behavior's own adapter has not
   * @param <E> the type of events
   * @param <S> the type of the state, and of its snapshots
   */
  public <E, S> CompletionStage<S> stateAt(
      String persistenceId, Instant moment, S emptyState, BiFunction<S, E, S> eventHandler) {
    PointInTimeFold<E, S> fold =
        new PointInTimeFold<>(StreamId.Kind.EVENTS.of(persistenceId), moment, eventHandler);
    return stores
        .applicationPool()
        .deliver(
            stores.call(
                started ->
                    started
                        .events()
                        .readHead(persistenceId)
                        .thenCompose(head -> fold.computeState(started, head, emptyState))));
  }

  /** Computes an entity's past state by applying its events up to a point in time. */
  private final class PointInTimeFold<E, S> {
    private static final int EVENTS_PER_TASK = 16;

    private final EventEnvelopeFactory envelopes = new EventEnvelopeFactory(system, settings);
    private final StreamId streamId;
    private final Instant moment;
    private final BiFunction<S, E, S> handler;

    PointInTimeFold(StreamId streamId, Instant moment, BiFunction<S, E, S> handler) {
      this.streamId = streamId;
      this.moment = moment;
      this.handler = handler;
    }

    /**
     * Loads the snapshot from which the replay must start, if any, and applies the later events to
     * it.
     */
    @SuppressWarnings("unchecked")
    CompletionStage<S> computeState(JournalStores.Started started, StreamHead head, S emptyState) {
      String persistenceId = streamId.persistenceId();
      EventReplay fullReplay = started.events().replay(persistenceId, head, 1, Long.MAX_VALUE);
      return JournalSources.fromReplay(fullReplay)
          .runWith(ForeignStages.detachSink(Sink.headOption()), system)
          .thenCompose(
              firstEvent -> {
                if (firstEvent.filter(it -> it.sequenceNr() == 1).isEmpty()) {
                  return loadSnapshotForMissingEvents(
                      started.snapshots(), fullReplay.deletedToSequenceNr());
                }
                // All events exist, but a snapshot may have been saved before the first of them.
                var beforeFirstEvent =
                    new SnapshotRange(
                        /* minSequenceNr= */ 0,
                        /* maxSequenceNr= */ 0,
                        /* minTimestamp= */ 0,
                        momentEpochMs());
                return started.snapshots().load(persistenceId, beforeFirstEvent);
              })
          .thenComposeAsync(
              snapshot -> {
                long fromSequenceNr = snapshot.map(Snapshot::sequenceNr).orElse(0L) + 1;
                EventReplay remainingReplay =
                    started.events().replay(persistenceId, head, fromSequenceNr, Long.MAX_VALUE);
                return fold(
                    snapshot
                        .map(
                            it ->
                                (S)
                                    new PayloadSerialization(system)
                                        .deserialize(persistenceId, it.state()))
                        .orElse(emptyState),
                    JournalSources.fromReplayWithoutGap(streamId, remainingReplay, fromSequenceNr));
              },
              stores.serializationExecutor());
    }

    /**
     * Loads the snapshot from which to start when event 1 is missing. The result is empty for a new
     * entity or one whose first writes were rejected. The stage fails if a snapshot is needed but
     * none is usable for the requested time.
     */
    private CompletionStage<Optional<Snapshot>> loadSnapshotForMissingEvents(
        SnapshotStore snapshots, long deletedToSequenceNr) {
      String persistenceId = streamId.persistenceId();
      String errorMessage =
          "Entity %s: %s, and no usable snapshot is as old as %s"
              .formatted(
                  persistenceId,
                  deletedToSequenceNr > 0
                      ? "its events up to %s are deleted".formatted(deletedToSequenceNr)
                      : "it has no event 1",
                  moment);
      return snapshots
          .load(
              persistenceId,
              new SnapshotRange(deletedToSequenceNr, Long.MAX_VALUE, 0, momentEpochMs()))
          .thenCompose(
              snapshot -> {
                if (snapshot.isPresent()) {
                  return CompletableFuture.completedFuture(snapshot);
                }
                return snapshots
                    .load(persistenceId, SnapshotRange.ALL)
                    .thenApply(
                        laterSnapshot -> {
                          if (deletedToSequenceNr > 0 || laterSnapshot.isPresent()) {
                            throw new JournalException(ErrorCode.SNAPSHOT_NOT_FOUND, errorMessage);
                          }
                          return snapshot;
                        });
              });
    }

    /**
     * Converts the moment to epoch milliseconds. {@link Instant#toEpochMilli} would overflow for
     * {@link Instant#MAX}.
     */
    private long momentEpochMs() {
      return TimeUnit.MILLISECONDS.convert(Duration.between(Instant.EPOCH, moment));
    }

    /**
     * Applies the events up to the requested time. The event handler runs on the application's
     * threads, because it may block.
     */
    private CompletionStage<S> fold(S initialState, Source<StoredEvent, NotUsed> events) {

      // Wrap the state in a pair, because the empty state is often null, which streams forbid.
      return ForeignStages.detach(
              events
                  .takeWhile(it -> !Instant.ofEpochMilli(it.timestamp()).isAfter(moment))
                  .grouped(EVENTS_PER_TASK)
                  .runFoldAsync(
                      Pair.create(initialState, 0),
                      (state, eventGroup) ->
                          CompletableFuture.supplyAsync(
                              () -> Pair.create(applyEvents(state.first(), eventGroup), 0),
                              stores.applicationPool()),
                      system))
          .thenApply(Pair::first);
    }

    private S applyEvents(S initialState, List<StoredEvent> events) {
      S state = initialState;
      for (StoredEvent stored : events) {
        for (var envelope : envelopes.<E>withSequenceOffset(streamId, stored)) {
          state = handler.apply(state, envelope.event());
        }
      }
      return state;
    }
  }
}
