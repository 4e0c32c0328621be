package io.tidemark.projection.internal;

import akka.actor.Cancellable;
import akka.actor.typed.ActorSystem;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.entityjournal.projection.ProjectionBacklog;
import io.tidemark.internal.entityjournal.projection.ProjectionSource.Query;
import io.tidemark.internal.entityjournal.projection.Stages;
import io.tidemark.internal.entityjournal.projection.StoredProjection;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.ReaderRegistry;
import io.tidemark.internal.readers.ReaderRequest.Register;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Registers a projection in the journal that it reads, and keeps its compaction limits close to its
 * saved offsets. The registration makes compaction wait for the projection, and lets the projection
 * receive the events of entities that are purged later. This class is thread-safe.
 *
 * <p>Invariant: a limit never passes an event that lies beyond the saved offset.
 */
final class JournalRegistration {
  private static final Duration MAX_UPDATE_INTERVAL = Duration.ofMinutes(1);

  private final JournalStores journal;
  private final ReaderId reader;
  private final Query query;
  private final CompletableFuture<Void> closed;
  private final Map<Integer, Long> knownLimits = new ConcurrentHashMap<>();

  JournalRegistration(
      JournalStores journal, String name, Query query, CompletableFuture<Void> closed) {
    this.journal = journal;
    this.reader = query.readerId(name);
    this.query = query;
    this.closed = closed;
  }

  /**
   * Registers the projection in all partitions, because the instances that read the other slices
   * may start much later. The stage fails if a different projection has the same name.
   *
   * @param hasRun whether the instance has run with this query before. It is then registered
   *     already, and can restart while a partition is down
   */
  CompletionStage<?> register(boolean hasRun) {
    var request = new Register(reader, /* limit= */ 0);
    return Stages.traverse(
        hasRun ? List.<Integer>of() : query.inAllSlices().partitions(),
        partition -> journal.call(it -> it.partitions().updateReader(partition, request)));
  }

  /**
   * Advances the limits now and then periodically, until the instance stops. A projection that
   * receives no events must do so too, or the deletions of other entities would wait for it.
   *
   * @param savedRecords returns the records with the instance's saved positions
   */
  void followSavedOffsets(Supplier<List<StoredProjection>> savedRecords) {
    ActorSystem<?> system = journal.system();
    Duration maxWait = system.settings().config().getDuration(ReaderRegistry.MAX_WAIT_SETTING);
    Duration interval = Collections.min(List.of(MAX_UPDATE_INTERVAL, maxWait.dividedBy(10)));
    // A failed update is simply left to the next one.
    Runnable update = () -> savedRecords.get().forEach(this::advanceLimits);
    Cancellable timer =
        system
            .scheduler()
            .scheduleWithFixedDelay(
                Duration.ZERO,
                interval,
                FatalFailureMonitor.get(system).failNodeOnError(update),
                system.executionContext());
    closed.thenRun(timer::cancel);
  }

  private void advanceLimits(StoredProjection saved) {
    for (int partition : saved.trackedQuery().map(Query::partitions).orElse(List.of())) {
      long knownLimit = knownLimits.getOrDefault(partition, 0L);
      journal
          .call(
              started ->
                  new ProjectionBacklog(started.partitions())
                      .advanceLimit(saved, partition, knownLimit, closed::isDone))
          .thenAccept(limit -> knownLimits.merge(partition, limit, Math::max));
    }
  }
}
