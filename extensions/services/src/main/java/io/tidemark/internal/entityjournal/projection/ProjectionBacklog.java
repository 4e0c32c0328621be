package io.tidemark.internal.entityjournal.projection;

import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Position;
import io.tidemark.internal.entityjournal.projection.ProjectionSource.Query;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.ReaderRequest.Register;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Finds the events of one journal that projections have not yet processed.
 *
 * <p>Comparing a stored offset with the end of the log is not enough, because a projection's offset
 * stays at its last event while events with other tags or of other entity types follow. This class
 * therefore repeats the projection's query from the stored offset. The journal's index skips the
 * records that cannot match, so this is cheap for a projection that has caught up. It also works
 * while the projection is not running.
 */
public record ProjectionBacklog(JournalPartitions journal) {
  private static final int PAGE_BYTES = 64 << 10;

  /**
   * The unprocessed events of a projection. A change of a durable state counts as an event.
   *
   * @param events exact for a small backlog, and otherwise extrapolated from its first page
   * @param oldestTimestamp when the oldest of them was written, in milliseconds since the epoch, or
   *     {@link Long#MAX_VALUE} if there is none or its time is unknown
   */
  public record Lag(long events, long oldestTimestamp) {
    public static final Lag NONE = new Lag(0, Long.MAX_VALUE);

    public Lag plus(Lag other) {
      return new Lag(events + other.events, Math.min(oldestTimestamp, other.oldestTimestamp));
    }
  }

  /** Returns whether the stored progress of a projection refers to a query of this journal. */
  public boolean isSourceOf(StoredProjection projection) {
    return queryOf(projection).isPresent();
  }

  /**
   * Returns whether the projection has yet to process an event of an entity whose persistence ID
   * matches the predicate.
   *
   * @param projection the stored progress, for which {@link #isSourceOf} must be true
   */
  public CompletionStage<Boolean> isBehind(
      StoredProjection projection, Predicate<String> persistenceIds) {

    Predicate<ScannedRecord> isWanted =
        entry -> persistenceIds.test(entry.id().persistenceId()) && !entry.isPurge();
    // A projection whose offset is not in the log's history cannot have processed anything new.
    return Stages.traverse(
            queryOf(projection).orElseThrow().partitions(),
            partition ->
                scanToFirstEvent(projection, partition, isWanted)
                    .thenApply(page -> page.diverges() || hasEvent(page, isWanted)))
        .thenApply(partitions -> partitions.contains(true));
  }

  /**
   * Estimates how many events follow a projection's stored position. The result is {@link Lag#NONE}
   * if that position does not refer to a query of this journal.
   */
  public CompletionStage<Lag> lagOf(StoredProjection projection) {
    List<Integer> partitions = queryOf(projection).map(Query::partitions).orElse(List.of());
    return Stages.traverse(partitions, partition -> lagInPartition(projection, partition))
        .thenApply(lags -> lags.stream().reduce(Lag.NONE, Lag::plus));
  }

  private CompletionStage<Lag> lagInPartition(StoredProjection projection, int partition) {

    Optional<Position> position = projection.record().positionIn(partition);
    return scanToFirstEvent(projection, partition, entry -> true)
        .thenApply(page -> estimateLag(page, position));
  }

  /**
   * Counts the events in the first unprocessed page of a partition. If further pages follow, it
   * extrapolates the count to the end of the log.
   */
  private static Lag estimateLag(ScanPage page, Optional<Position> position) {
    if (page.diverges()) {
      // The projection cannot continue, and has to start again from the beginning.
      return new Lag(page.end().offset(), Long.MAX_VALUE);
    }
    long events = 0;
    long oldestTimestamp = Long.MAX_VALUE;
    for (ScannedRecord entry : page.entries()) {
      events += countEvents(entry);
      if (position.isPresent() && entry.offset() < position.get().next().offset()) {
        // An event adapter may have split the events, so at least one is still unprocessed.
        events = Math.max(1, events - position.get().emitted());
      }
      oldestTimestamp = Math.min(oldestTimestamp, timestampOf(entry));
    }
    if (page.isCut() && events > 0) {
      long firstOffset = page.entries().get(0).offset();
      double scannedFraction =
          (double) (page.next().offset() - firstOffset) / (page.end().offset() - firstOffset);
      events = Math.round(events / scannedFraction);
    }
    return new Lag(events, oldestTimestamp);
  }

  /**
   * Raises a projection's compaction limit in one partition to its first unprocessed event, or to
   * the end of the log. Returns the limit that the next call should pass.
   *
   * @param knownLimit a lower bound of the present limit
   * @param isOutdated whether the offset may have been cleared during the scan for that event, in
   *     which case the limit stays
   */
  public CompletionStage<Long> advanceLimit(
      StoredProjection projection, int partition, long knownLimit, BooleanSupplier isOutdated) {
    ReaderId reader = queryOf(projection).orElseThrow().readerId(projection.id().name());
    return scanToFirstEvent(projection, partition, entry -> true)
        .thenCompose(
            page -> {
              long limit =
                  page.entries().stream()
                      .filter(entry -> countEvents(entry) > 0)
                      .mapToLong(ScannedRecord::offset)
                      .findFirst()
                      .orElse(page.next().offset());
              // The command appends records itself, so it must not be sent to an idle partition.
              boolean isIdle = limit <= knownLimit || page.lastEntry() < knownLimit;
              if (page.diverges() || isIdle || isOutdated.getAsBoolean()) {
                return CompletableFuture.completedFuture(knownLimit);
              }
              return journal
                  .updateReader(partition, new Register(reader, limit))
                  .thenApply(registered -> registered.orElseThrow().limit());
            });
  }

  private CompletionStage<ScanPage> scanToFirstEvent(
      StoredProjection projection, int partition, Predicate<ScannedRecord> isWanted) {
    ScanFilter filter = queryOf(projection).orElseThrow().filter(projection.id().name());
    return scanToFirstEvent(
        partition, filter, firstUnprocessedPosition(projection, partition), isWanted);
  }

  /**
   * Scans a partition, and returns the first page with an event that matches the predicate, or the
   * last page if there is no such event.
   */
  private CompletionStage<ScanPage> scanToFirstEvent(
      int partition, ScanFilter filter, LogPosition from, Predicate<ScannedRecord> isWanted) {
    return journal
        .scan(
            OperationKind.READ,
            partition,
            new ScanRequest(filter, from, Long.MAX_VALUE, PAGE_BYTES))
        .thenCompose(
            page -> {
              if (page.isCut() && !hasEvent(page, isWanted)) {
                return scanToFirstEvent(partition, filter, page.next(), isWanted);
              }
              return CompletableFuture.completedFuture(page);
            });
  }

  /**
   * Returns the query whose progress is stored, or empty if there is none or it reads another
   * journal.
   */
  private Optional<Query> queryOf(StoredProjection projection) {
    return projection.trackedQuery().filter(query -> query.journal().equals(journal.journal()));
  }

  /**
   * Returns the position of the first record in a partition that the projection has not fully
   * processed.
   */
  private static LogPosition firstUnprocessedPosition(StoredProjection projection, int partition) {
    Optional<Position> position = projection.record().positionIn(partition);
    LogPosition next = position.map(Position::next).orElse(LogPosition.START);
    if (position.isPresent() && position.get().emitted() > 0) {
      // The projection stopped within an atomic write, so that write's record is read again.
      return new LogPosition(next.journal(), next.offset() - 1, /* epoch= */ -1);
    }
    return next;
  }

  private static boolean hasEvent(ScanPage page, Predicate<ScannedRecord> isWanted) {
    return page.entries().stream()
        .anyMatch(entry -> isWanted.test(entry) && countEvents(entry) > 0);
  }

  /**
   * Counts the events in a record. A durable state counts as one event, and so does a write that
   * was too large for one record.
   */
  private static int countEvents(ScannedRecord entry) {
    JournalRecord content = entry.decodeValue();
    if (content instanceof JournalRecord.Events write) {
      return write.events().size();
    }
    boolean isEvent =
        content instanceof JournalRecord.State || content instanceof JournalRecord.LargeValueCommit;
    return isEvent ? 1 : 0;
  }

  /**
   * Returns when a record's first event or state was written, or {@link Long#MAX_VALUE} if that is
   * unknown.
   */
  private static long timestampOf(ScannedRecord entry) {
    JournalRecord content = entry.decodeValue();
    if (content instanceof JournalRecord.Events write && !write.events().isEmpty()) {
      return write.events().get(0).timestamp();
    }
    return content instanceof JournalRecord.State state ? state.timestamp() : Long.MAX_VALUE;
  }
}
