package io.tidemark.entities.internal.query;

import static java.util.concurrent.CompletableFuture.completedFuture;

import akka.Done;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.query.DeletionSearch.Deletion;
import io.tidemark.entities.internal.reader.PageCheck;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotRange;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.StreamId;
import java.util.concurrent.CompletionStage;

/**
 * Fails a query by tag or by slices if compaction has removed deleted events of one partition
 * before the query has read them (J19).
 *
 * <p>A deletion follows its events in the log, so the check looks ahead of each page. If the query
 * failed only at the deletion, its consumer would have stored an offset beyond the gap, and would
 * continue there after a restart. Checks of one partition never overlap.
 */
public final class MissedEventsCheck implements PageCheck {
  private final JournalStores stores;
  private final DeletionSearch search;
  private final QueryMode mode;
  private final boolean emitsSnapshots;

  /** The partition's entry in the {@link DeletionBaselines} of the query's start offset. */
  private final long baseline;

  /** The deletions below this offset remove no event at or after {@link #lastPageStart}. */
  private volatile long searchFrom;

  private volatile long lastPageStart;

  public MissedEventsCheck(
      JournalStores stores, int partition, ScanFilter filter, QueryMode mode, long baseline) {
    this.stores = stores;
    this.search = new DeletionSearch(stores, partition, filter);
    this.mode = mode;
    this.emitsSnapshots =
        filter.terms().stream().anyMatch(it -> it.kind() == StreamId.Kind.SNAPSHOTS);
    this.baseline = baseline;
  }

  @Override
  public CompletionStage<Done> check(long pageStart, ScanPage page, long endAtQueryStart) {
    boolean isFromBeginning = baseline == DeletionBaselines.UNKNOWN;
    // A page without entries may come from the index, which knows nothing of compaction.
    boolean isBeyondCompaction = !page.entries().isEmpty() && page.cleanedTo() <= pageStart;
    if (page.diverges() || isBeyondCompaction || (isFromBeginning && mode == QueryMode.CURRENT)) {
      return completedFuture(Done.done());
    }
    long since = isFromBeginning ? endAtQueryStart : baseline;
    // A query goes back when its buffer was discarded.
    searchFrom = Math.max(pageStart < lastPageStart ? 0 : searchFrom, Math.max(pageStart, since));
    lastPageStart = pageStart;
    return checkNextDeletion(page, since, endAtQueryStart);
  }

  private CompletionStage<Done> checkNextDeletion(ScanPage page, long since, long endAtQueryStart) {
    long logEnd = page.end().offset();
    return search
        .findFirst(searchFrom, logEnd, deletion -> removesUnreadEvent(deletion, page, since))
        .thenCompose(
            found -> {
              searchFrom = found.map(Deletion::offset).orElse(Math.max(searchFrom, logEnd));
              if (found.isEmpty()) {
                return completedFuture(Done.done());
              }
              Deletion deletion = found.get();
              return search
                  .isCarriedOut(deletion)
                  .thenCompose(
                      isCarriedOut ->
                          isCarriedOut
                              ? requireHarmless(deletion, endAtQueryStart)
                                  .thenCompose(_ -> checkNextDeletion(page, since, endAtQueryStart))
                              : completedFuture(Done.done()));
            });
  }

  private boolean removesUnreadEvent(Deletion deletion, ScanPage page, long since) {
    return deletion.entries().stream()
        .anyMatch(
            entry ->
                entry.deletionOffset() >= since
                    && entry.writeOffset() >= lastPageStart
                    // Compaction may have run after the page was read.
                    && page.entries().stream().noneMatch(it -> it.offset() == entry.writeOffset()));
  }

  /**
   * Fails unless a purge or a snapshot makes up for the events, and otherwise skips the deletion.
   */
  private CompletionStage<Done> requireHarmless(Deletion deletion, long endAtQueryStart) {
    return isCoveredBySnapshot(deletion, endAtQueryStart)
        .thenCompose(isCovered -> isCovered ? completedFuture(true) : isPurged(deletion))
        .thenApply(
            isHarmless -> {
              if (!isHarmless) {
                throw missedEventsException(deletion.id(), deletion.toSequenceNr());
              }
              searchFrom = deletion.offset() + 1;
              return Done.done();
            });
  }

  /** The query emits the latest snapshot only of the entities that it finds before its start. */
  private CompletionStage<Boolean> isCoveredBySnapshot(Deletion deletion, long endAtQueryStart) {
    if (!emitsSnapshots || deletion.offset() >= endAtQueryStart) {
      return completedFuture(false);
    }
    var covering = new SnapshotRange(deletion.toSequenceNr(), Long.MAX_VALUE, 0, Long.MAX_VALUE);
    return stores
        .call(it -> it.snapshots().load(deletion.id().persistenceId(), covering))
        .thenApply(it -> it.isPresent());
  }

  private CompletionStage<Boolean> isPurged(Deletion deletion) {
    return search.hasRecord(deletion.id(), deletion.offset()).thenApply(exists -> !exists);
  }

  static JournalException missedEventsException(StreamId id, long toSequenceNr) {
    return new JournalException(
        ErrorCode.EVENTS_DELETED,
        ("Entity %s: some of its events up to %s were deleted, and compaction has removed them before"
                + " this query has read them. Empty the read model and start with NoOffset, or give the"
                + " projection a new name. To go on without these events, start at Offset.timestamp"
                + " with a time before the reader fell behind. To give readers more time, raise"
                + " min.compaction.lag.ms of the journal's topic")
            .formatted(id.persistenceId(), toSequenceNr));
  }
}
