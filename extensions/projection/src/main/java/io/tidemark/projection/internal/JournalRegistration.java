package io.tidemark.projection.internal;

import akka.actor.Cancellable;
import akka.actor.typed.ActorSystem;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.RegisterReader;
import io.tidemark.internal.entityjournal.projection.ProjectionBacklog;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.projection.ProjectionSource.Query;
import io.tidemark.internal.entityjournal.projection.Stages;
import io.tidemark.internal.entityjournal.projection.StoredProjection;
import io.tidemark.internal.readers.ReaderRegistry;
import io.tidemark.internal.readers.Registration;
import io.tidemark.internal.readers.Registration.Instance;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;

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
  private final ProjectionRecordId.Instance id;
  private final Query query;
  private final Map<Integer, Long> knownLimits = new ConcurrentHashMap<>();

  JournalRegistration(JournalStores journal, ProjectionRecordId.Instance id, Query query) {
    this.journal = journal;
    this.id = id;
    this.query = query;
  }

  /**
   * Registers the projection in all partitions, because the instances that read the other slices
   * may start much later. The stage fails if a different projection has the same name.
   */
  CompletionStage<?> register() {
    List<String> resized =
        journal.system().settings().config().getStringList(ReaderRegistry.RESIZED_SETTING);
    Instance own =
        new Instance(
            id.key(), query.minSlice() + "-" + query.maxSlice(), resized.contains(id.name()));
    CompletionStage<?> previous = CompletableFuture.completedFuture(null);
    // If two conflicting instances start together, this order lets one of them win everywhere.
    for (int next = 0; next < query.journal().partitions(); next++) {
      int partition = next;
      Instance instance = query.partitions().contains(partition) ? own : Instance.NONE;
      previous = previous.thenCompose(done -> send(partition, instance, /* limit= */ 0));
    }
    return previous;
  }

  /** Lets compaction proceed, because the projection's offsets do not say what it has read. */
  CompletionStage<?> stopTracking() {
    List<Integer> partitions = IntStream.range(0, query.journal().partitions()).boxed().toList();
    return Stages.traverse(partitions, it -> send(it, Instance.NONE, Registration.UNTRACKED));
  }

  private CompletionStage<JournalCommand.Result> send(
      int partition, Instance instance, long limit) {
    var command = new RegisterReader(query.readerId(id.name()), instance, limit);
    return journal.call(started -> started.partitions().runCommand(partition, command));
  }

  /**
   * Advances the limits periodically, until the result is cancelled. A projection that receives no
   * events must do so too, or the deletions of other entities would wait for it.
   *
   * @param savedRecords returns the records with the instance's saved positions
   */
  Cancellable followSavedOffsets(Supplier<List<StoredProjection>> savedRecords) {
    ActorSystem<?> system = journal.system();
    Duration maxWait = system.settings().config().getDuration(ReaderRegistry.MAX_WAIT_SETTING);
    Duration interval = Collections.min(List.of(MAX_UPDATE_INTERVAL, maxWait.dividedBy(10)));
    // A failed update is simply left to the next one.
    Runnable update = () -> savedRecords.get().forEach(this::advanceLimits);
    return system
        .scheduler()
        .scheduleWithFixedDelay(
            Duration.ZERO,
            interval,
            FatalFailureMonitor.get(system).failNodeOnError(update),
            system.executionContext());
  }

  private void advanceLimits(StoredProjection saved) {
    for (int partition : saved.trackedQuery().map(Query::partitions).orElse(List.of())) {
      long knownLimit = knownLimits.getOrDefault(partition, 0L);
      journal
          .call(
              started ->
                  new ProjectionBacklog(started.partitions())
                      .advanceLimit(saved, partition, knownLimit))
          .thenAccept(limit -> knownLimits.merge(partition, limit, Math::max));
    }
  }
}
