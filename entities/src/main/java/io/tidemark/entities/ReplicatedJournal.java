package io.tidemark.entities;

import akka.Done;
import akka.NotUsed;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.japi.Pair;
import akka.persistence.query.Offset;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.cluster.internal.journal.JournalRecord;
import io.tidemark.cluster.internal.journal.JournalRecord.SnapshotRange;
import io.tidemark.cluster.internal.journal.StoredEvent;
import io.tidemark.cluster.internal.journal.StreamId;
import io.tidemark.cluster.internal.journal.store.EventReplay;
import io.tidemark.cluster.internal.journal.store.SnapshotStore;
import io.tidemark.cluster.internal.journal.store.SnapshotStore.Snapshot;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.EventEnvelopeFactory;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.journal.PayloadSerialization;
import io.tidemark.entities.internal.query.JournalSources;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.stream.StreamHead;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * The replicated journal's calls beyond Akka's API. Its stages fail with a {@link
 * JournalException}. See docs/how-to/entities.md.
 */
public final class ReplicatedJournal {
  /** The ID of the plugin for durable states, for its queries. */
  public static final String STATE_STORE = "tidemark.entities.state-store";

  private static final Duration POLL = Duration.ofMillis(20);

  private final ActorSystem<?> system;
  private final JournalStores stores;

  private ReplicatedJournal(ActorSystem<?> system, String configPath) {
    this.system = system;
    this.stores = JournalStores.of(system, configPath);
  }

  /** Starts the system's node if it does not run yet. Returns at once. */
  public static ReplicatedJournal get(ClassicActorSystemProvider system) {
    return get(system, JournalStores.DEFAULT_BLOCK);
  }

  /**
   * The same for a further journal.
   *
   * @param configPath the path of its settings, which are a copy of {@code tidemark.entities}
   * @throws IllegalArgumentException if the system has no such settings
   */
  public static ReplicatedJournal get(ClassicActorSystemProvider system, String configPath) {
    if (!system.classicSystem().settings().config().hasPath(configPath)) {
      throw new IllegalArgumentException(
          "The journal %s has no settings. Add %s = ${tidemark.entities}"
              .formatted(configPath, configPath));
    }
    return new ReplicatedJournal(Adapter.toTyped(system.classicSystem()), configPath);
  }

  JournalStores stores() {
    return stores;
  }

  /**
   * Removes the events, snapshots and durable state of an entity, and its sequence number. Stop the
   * entity first. Once the stage has completed, recoveries find nothing, and running queries on all
   * nodes emit no more of it. That takes a second, so run many purges in parallel. The cleaner
   * erases the bytes later. After a failure, call it again.
   */
  public CompletionStage<Done> purge(String persistenceId) {
    return stores
        .pool()
        .deliver(
            stores.call(
                it ->
                    it.states()
                        .get(persistenceId)
                        .thenCompose(
                            state ->
                                it.events()
                                    .purge(
                                        persistenceId,
                                        state.map(JournalRecord.State::tag).orElse("")))
                        .thenCompose(done -> SharedJournalReader.of(stores).outwaitLeases())));
  }

  /**
   * The state of an event-sourced entity at a past moment, by the clocks of its writers. If its
   * first events are deleted, or it began with a snapshot, it starts from a snapshot that was saved
   * before that moment.
   *
   * @param eventHandler gets the events as the journal has them: after the event adapters of the
   *     configuration, but before that of a behavior
   * @param <E> type of events
   * @param <S> type of the state, and of its snapshots
   */
  public <E, S> CompletionStage<S> stateAt(
      String persistenceId, Instant moment, S emptyState, BiFunction<S, E, S> eventHandler) {
    PointInTimeFold<E, S> past =
        new PointInTimeFold<>(StreamId.Kind.EVENTS.of(persistenceId), moment, eventHandler);
    return stores
        .pool()
        .deliver(
            stores.call(
                it ->
                    it.events()
                        .head(persistenceId)
                        .thenCompose(head -> past.of(it, head, emptyState))));
  }

  /**
   * Completes when a projection has handled all undeleted events that an entity has now. It must be
   * one that gets the entity's last event.
   *
   * @param storedOffset reads the projection's offset, as {@code ProjectionManagement.getOffset}
   *     does. It is called every 20 ms
   * @param timeout then the stage fails with {@link ErrorCode#REQUEST_TIMED_OUT}
   */
  public CompletionStage<Done> awaitProjection(
      String persistenceId,
      Supplier<CompletionStage<Optional<Offset>>> storedOffset,
      Duration timeout) {
    return awaitProjection(persistenceId, storedOffset, timeout, false);
  }

  /**
   * @param passesDeletions whether the projection stores its offset after a deletion. Only then can
   *     a caller wait for deleted events
   */
  CompletionStage<Done> awaitProjection(
      String persistenceId,
      Supplier<CompletionStage<Optional<Offset>>> storedOffset,
      Duration timeout,
      boolean passesDeletions) {
    int partition = stores.journal().partitionOf(StreamId.Kind.EVENTS.of(persistenceId));
    String late =
        "Entity %s: the projection has not handled its events within %s; check that it runs"
            .formatted(persistenceId, timeout);
    return stores
        .pool()
        .deliver(
            stores
                .call(it -> it.events().lastEventOffset(persistenceId, passesDeletions))
                .thenCompose(
                    last ->
                        Source.tick(Duration.ZERO, POLL, last)
                            .mapAsync(
                                1,
                                tick ->
                                    CompletableFuture.supplyAsync(storedOffset, stores.pool())
                                        .thenCompose(it -> it))
                            .filter(
                                stored ->
                                    last < 0
                                        || stored.orElse(null) instanceof JournalOffset offset
                                            && offset.isAfter(partition, last))
                            .takeWithin(timeout)
                            .runWith(Sink.headOption(), system))
                .thenApply(
                    seen ->
                        seen.map(it -> Done.getInstance())
                            .orElseThrow(
                                () -> new JournalException(ErrorCode.REQUEST_TIMED_OUT, late))));
  }

  /** The fold of an entity's events up to a moment. */
  private final class PointInTimeFold<E, S> {
    private static final int EVENTS_PER_TASK = 16;

    private final EventEnvelopeFactory envelopes = new EventEnvelopeFactory(stores);
    private final StreamId id;
    private final Instant moment;
    private final BiFunction<S, E, S> handler;

    PointInTimeFold(StreamId id, Instant moment, BiFunction<S, E, S> handler) {
      this.id = id;
      this.moment = moment;
      this.handler = handler;
    }

    @SuppressWarnings("unchecked")
    CompletionStage<S> of(JournalStores.Started started, StreamHead head, S empty) {
      String entity = id.persistenceId();
      EventReplay all = started.events().replay(entity, head, 1, Long.MAX_VALUE);
      return JournalSources.of(all)
          .runWith(Sink.headOption(), system)
          .thenCompose(
              first ->
                  first.filter(it -> it.sequenceNr() == 1).isPresent()
                      ? started.snapshots().load(entity, new SnapshotRange(0, 0, 0, millis()))
                      : insteadOfFirstEvents(started.snapshots(), all.deletedTo()))
          .thenComposeAsync(
              found -> {
                long from = found.map(Snapshot::sequenceNr).orElse(0L) + 1;
                EventReplay rest = started.events().replay(entity, head, from, Long.MAX_VALUE);
                return fold(
                    found
                        .map(it -> (S) new PayloadSerialization(system).read(entity, it.state()))
                        .orElse(empty),
                    JournalSources.withoutGap(id, rest, from));
              },
              stores.serializers());
    }

    /** Empty for a new entity, or one whose first writes were rejected. */
    private CompletionStage<Optional<Snapshot>> insteadOfFirstEvents(
        SnapshotStore snapshots, long deletedTo) {
      String entity = id.persistenceId();
      String lost =
          "Entity %s: %s, and no usable snapshot is as old as %s"
              .formatted(
                  entity,
                  deletedTo > 0
                      ? "its events up to %s are deleted".formatted(deletedTo)
                      : "it has no event 1",
                  moment);
      return snapshots
          .load(entity, new SnapshotRange(deletedTo, Long.MAX_VALUE, 0, millis()))
          .thenCompose(
              found ->
                  found.isPresent()
                      ? CompletableFuture.completedFuture(found)
                      : snapshots
                          .load(entity, SnapshotRange.ALL)
                          .thenApply(
                              later -> {
                                if (deletedTo > 0 || later.isPresent()) {
                                  throw new JournalException(ErrorCode.SNAPSHOT_NOT_FOUND, lost);
                                }
                                return found;
                              }));
    }

    /** Unlike {@link Instant#toEpochMilli}, it takes {@link Instant#MAX}. */
    private long millis() {
      return TimeUnit.MILLISECONDS.convert(Duration.between(Instant.EPOCH, moment));
    }

    private CompletionStage<S> fold(S start, Source<StoredEvent, NotUsed> events) {

      // Streams allow no null, which is a usual empty state.
      return events
          .takeWhile(it -> !Instant.ofEpochMilli(it.timestamp()).isAfter(moment))
          .grouped(EVENTS_PER_TASK)
          .runFoldAsync(
              Pair.create(start, 0),
              (state, some) ->
                  CompletableFuture.supplyAsync(
                      () -> Pair.create(after(state.first(), some), 0), stores.pool()),
              system)
          .thenApply(Pair::first);
    }

    private S after(S start, List<StoredEvent> events) {
      S state = start;
      for (StoredEvent stored : events) {
        for (var it : envelopes.<E>numbered(id, stored)) {
          state = handler.apply(state, it.event());
        }
      }
      return state;
    }
  }
}
