package io.tidemark.entities;

import akka.Done;
import akka.pattern.Patterns;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.outbox.OutboxBacklog;
import io.tidemark.entities.internal.projection.ProjectionOffsets;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.stream.StreamHead;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * One purge of an entity, which normally waits until outboxes and projections have processed the
 * entity's events.
 *
 * <p>A purge hides the events from all readers at once, so an event that an outbox had not yet
 * published would never be published. This class therefore reads the offsets of the entity's last
 * records, checks that all readers have passed them, and then erases the entity on the condition
 * that these are still its last records.
 *
 * <p>Invariant: a purge that waits erases nothing that an outbox, or a projection whose offset
 * Tidemark stores, has yet to process, even if the entity is still writing. This covers only the
 * readers whose progress Tidemark knows, so it excludes a reader that has never run.
 */
final class EntityPurge {
  private static final Duration MIN_BACKOFF = Duration.ofMillis(50);
  private static final Duration MAX_BACKOFF = Duration.ofSeconds(1);

  /** The offsets of the last records of the entity's events and durable state, or −1 for none. */
  private record LastOffsets(long events, long state) {
    static final LastOffsets ANY = new LastOffsets(JournalCommand.ANY, JournalCommand.ANY);
  }

  private final JournalStores stores;
  private final String persistenceId;
  private final OutboxBacklog outboxes;
  private final ProjectionOffsets projections;
  private final long startedAtNanos = System.nanoTime();

  EntityPurge(JournalStores stores, String persistenceId) {
    this.stores = stores;
    this.persistenceId = persistenceId;
    this.outboxes = new OutboxBacklog(stores, StreamId.Kind.EVENTS.of(persistenceId));
    this.projections = ProjectionOffsets.get(stores.system());
  }

  /** Erases the entity at once, even if outboxes or projections have yet to process its events. */
  CompletionStage<Done> purgeWithoutWaiting() {
    return erase(LastOffsets.ANY).thenCompose(erased -> awaitRunningQueries());
  }

  /**
   * Erases the entity once all outboxes and projections have processed its records. If they have
   * not done so within the timeout, the stage fails and nothing is erased.
   */
  CompletionStage<Done> purgeAfterReaders(Duration timeout) {
    return attemptPurge(timeout, MIN_BACKOFF);
  }

  /**
   * Erases the entity if all readers have passed its last records, and otherwise retries after the
   * backoff.
   */
  private CompletionStage<Done> attemptPurge(Duration timeout, Duration backoff) {
    return readLastOffset(StreamId.Kind.EVENTS)
        .thenCombine(readLastOffset(StreamId.Kind.STATE), LastOffsets::new)
        .thenCompose(
            lastOffsets ->
                findLaggingReaders(lastOffsets)
                    .thenCompose(
                        laggingReaders -> {
                          if (laggingReaders.isEmpty()) {
                            return eraseOrRetry(lastOffsets, timeout, backoff);
                          }
                          return retry(timeout, backoff, describeLaggingReaders(laggingReaders));
                        }));
  }

  private CompletionStage<Long> readLastOffset(StreamId.Kind kind) {
    StreamId stream = kind.of(persistenceId);
    return stores
        .call(
            started ->
                started.partitions().readHead(stores.journal().partitionOf(stream), stream.key()))
        .thenApply(StreamHead::offset);
  }

  /**
   * Returns a description of each outbox and projection that has yet to process the entity's last
   * records.
   */
  private CompletionStage<List<String>> findLaggingReaders(LastOffsets lastOffsets) {
    return outboxes
        .outboxesBehind(lastOffsets.events())
        .thenCombine(
            projections.projectionsBehind(stores, persistenceId),
            (outboxNames, projectionNames) -> {
              List<String> readers = new ArrayList<>();
              outboxNames.forEach(name -> readers.add("the outbox '" + name + "'"));
              projectionNames.forEach(name -> readers.add("the projection '" + name + "'"));
              return readers;
            });
  }

  private static String describeLaggingReaders(List<String> readers) {
    return ("its events have not been processed by %s. Make sure that these run and do not fail"
            + " (see bin/tidemark status), or remove them if they are no longer needed")
        .formatted(String.join(", ", readers));
  }

  /** Erases the entity, or starts over if it has written since its last offsets were read. */
  private CompletionStage<Done> eraseOrRetry(
      LastOffsets lastOffsets, Duration timeout, Duration backoff) {
    return erase(lastOffsets)
        .thenCompose(
            erased -> erased ? awaitRunningQueries() : continueAfterNewWrite(timeout, backoff));
  }

  /**
   * Continues a purge that was rejected because the entity has written again. If no outbox or
   * projection could need the new events, the entity is erased unconditionally, so that an entity
   * that never stops writing can still be purged. Otherwise, the purge is retried.
   */
  private CompletionStage<Done> continueAfterNewWrite(Duration timeout, Duration backoff) {
    return outboxes
        .outboxesBehind(Long.MAX_VALUE)
        .thenCombine(
            projections.list(),
            (allOutboxes, allProjections) -> allOutboxes.isEmpty() && allProjections.isEmpty())
        .thenCompose(
            hasNoReaders -> {
              if (hasNoReaders) {
                return purgeWithoutWaiting();
              }
              return retry(
                  timeout,
                  backoff,
                  "it keeps writing events that outboxes or projections may need. Stop the entity");
            });
  }

  /**
   * Makes another attempt after the backoff, or fails if the purge has timed out.
   *
   * @param reason why the last attempt did not succeed, for the timeout's error message
   */
  private CompletionStage<Done> retry(Duration timeout, Duration backoff, String reason) {
    Duration remaining = timeout.minusNanos(System.nanoTime() - startedAtNanos);
    if (remaining.isNegative()) {
      throw new JournalException(
          ErrorCode.REQUEST_TIMED_OUT,
          ("Entity %s was not purged within %s ms, because %s. Then purge it again. To erase it"
                  + " although those events are lost, call purgeWithoutWaiting")
              .formatted(persistenceId, timeout.toMillis(), reason));
    }
    Duration nextBackoff = Collections.min(List.of(backoff.multipliedBy(2), MAX_BACKOFF));
    CompletionStage<Done> backoffElapsed =
        Patterns.after(
            Collections.min(List.of(backoff, remaining)),
            stores.system(),
            () -> CompletableFuture.completedFuture(Done.done()));
    return ForeignStages.detach(backoffElapsed)
        .thenCompose(done -> attemptPurge(timeout, nextBackoff));
  }

  /**
   * Sends the purge command to the partition's leader, and returns whether the entity was erased.
   * Nothing is erased if the entity has newer records than expected.
   */
  private CompletionStage<Boolean> erase(LastOffsets expected) {
    return stores
        .call(started -> started.states().get(persistenceId))
        .thenApply(
            state ->
                new JournalCommand.Purge(
                    persistenceId,
                    state.map(JournalRecord.State::tag).orElse(""),
                    expected.events(),
                    expected.state()))
        .thenCompose(purge -> stores.call(started -> started.events().purge(purge)));
  }

  /** Waits until no running query on any node can emit the erased data from its buffers. */
  private CompletionStage<Done> awaitRunningQueries() {
    return SharedJournalReader.of(stores).awaitPurgeLeaseExpiry();
  }
}
