package io.tidemark.entities.internal.query;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.entityjournal.DeletionSummary;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.protocol.OperationKind;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Finds the deletions in one partition that concern a query by tag or by slices, and tells whether
 * compaction has carried them out.
 *
 * <p>Compaction carries out deletions in the order of the log. If one deletion's events are still
 * there, so are those of all later deletions.
 */
final class DeletionSearch {
  private static final int PAGE_BYTES = 32 << 10;

  /**
   * A deletion of an entity's events.
   *
   * @param entries the entries of its summary that concern the query
   */
  record Deletion(
      StreamId id,
      long offset,
      long toSequenceNr,
      long probeOffset,
      List<DeletionSummary.Entry> entries) {}

  private final JournalStores stores;
  private final int partition;
  private final List<Long> selectors;
  private final ScanFilter deletions;

  /** Creates a search for a query whose filter begins with a tag or an entity type. */
  DeletionSearch(JournalStores stores, int partition, ScanFilter query) {
    this.stores = stores;
    this.partition = partition;
    IndexKey term = query.terms().getFirst();
    this.selectors =
        term.by() == IndexKey.Attribute.TAG
            ? List.of(DeletionSummary.selectorOf(term.name()), DeletionSummary.UNLISTED_TAGS)
            : List.of(DeletionSummary.ALL_EVENTS);
    List<IndexKey> terms =
        selectors.stream().map(it -> DeletionSummary.indexKey(it, term.name())).toList();
    this.deletions =
        new ScanFilter(terms, query.minSlice(), query.maxSlice(), /* needsValues= */ true);
  }

  /** Returns the first wanted deletion from one offset up to another, which is exclusive. */
  CompletionStage<Optional<Deletion>> findFirst(
      long from, long until, Predicate<Deletion> isWanted) {
    if (from >= until) {
      return completedFuture(Optional.empty());
    }
    return scan(deletions, from, until)
        .thenCompose(
            page -> {
              Optional<Deletion> first = deletionsIn(page).stream().filter(isWanted).findFirst();
              return first.isPresent()
                  ? completedFuture(first)
                  : findFirst(page.next().offset(), until, isWanted);
            });
  }

  private List<Deletion> deletionsIn(ScanPage page) {
    return page.entries().stream()
        .<Deletion>mapMulti(
            (record, result) -> {
              if (record.decodeValue()
                  instanceof
                  JournalRecord.EventsDeleted(long toSequenceNr, DeletionSummary summary)) {
                var entries =
                    summary.entries().stream()
                        .filter(it -> selectors.contains(it.selector()))
                        .map(it -> it.locatedAt(record.offset()))
                        .toList();
                result.accept(
                    new Deletion(
                        record.id(),
                        record.offset(),
                        toSequenceNr,
                        summary.probeOffset(),
                        entries));
              }
            })
        .toList();
  }

  /** Returns whether compaction has removed the deletion's events. */
  CompletionStage<Boolean> isCarriedOut(Deletion deletion) {
    return hasRecord(deletion.id(), deletion.probeOffset()).thenApply(exists -> !exists);
  }

  /** Returns whether the entity's record is in the log, and has not been purged. */
  CompletionStage<Boolean> hasRecord(StreamId id, long offset) {
    return scan(ScanFilter.of(IndexKey.entity(id)).withoutValues(), offset, offset + 1)
        .thenApply(page -> !page.entries().isEmpty());
  }

  /**
   * Returns the offset after the last deletion that has been carried out, or 0 if there is none.
   */
  CompletionStage<Long> findCarriedOutEnd() {
    return stores
        .call(
            it ->
                it.partitions()
                    .scan(
                        OperationKind.READ,
                        partition,
                        ScanRequest.positionCheck(LogPosition.START)))
        // Beginning at 0 settles the common case, in which none is carried out, with one step.
        .thenCompose(page -> bisect(0, 0, page.end().offset()));
  }

  /** The deletions below {@code low} are carried out, and those from {@code high} on are not. */
  private CompletionStage<Long> bisect(long low, long middle, long high) {
    if (low >= high) {
      return completedFuture(low);
    }
    return findFirst(middle, high, _ -> true)
        .thenCompose(
            found -> {
              if (found.isEmpty()) {
                return bisect(low, (low + middle) / 2, middle);
              }
              long next = found.get().offset() + 1;
              return isCarriedOut(found.get())
                  .thenCompose(
                      isCarriedOut ->
                          isCarriedOut
                              ? bisect(next, (next + high) / 2, high)
                              : bisect(low, (low + middle) / 2, middle));
            });
  }

  /** Reads from the replica that also serves the query, because each replica compacts by itself. */
  private CompletionStage<ScanPage> scan(ScanFilter filter, long from, long until) {
    var request =
        new ScanRequest(
            filter, new LogPosition(/* journal= */ 0, from, /* epoch= */ -1), until, PAGE_BYTES);
    return stores
        .call(it -> it.partitions().scan(OperationKind.READ_LOCAL, partition, request))
        .thenApply(
            page -> {
              if (page.diverges() || page.end().offset() < until) {
                throw new JournalException(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "The replica of %s-%s has not reached offset %s yet; try again"
                        .formatted(stores.topic(), partition, until));
              }
              return page;
            });
  }
}
