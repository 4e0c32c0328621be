package io.tidemark.entities.internal.query;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import akka.Done;
import akka.NotUsed;
import akka.stream.javadsl.Source;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.query.SortedIds.Page;
import io.tidemark.entities.internal.reader.PageCheck;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Implements the queries that list persistence IDs, either of event-sourced entities or of durable
 * state entities. A query scans all partitions of the replicated journal, without fetching the
 * payloads, and removes duplicate IDs. A request for a page of IDs continues the scan of the
 * previous request if it can, so it still reflects every write and purge that precedes it.
 */
public final class PersistenceIdSources {
  private final JournalStores stores;
  private final StreamId.Kind kind;
  private final SortedIdsCache cache;

  public PersistenceIdSources(JournalStores stores, StreamId.Kind kind) {
    this.stores = stores;
    this.kind = kind;
    this.cache = new SortedIdsCache(stores.system());
  }

  /**
   * Emits each ID once, by remembering its hash. Looking only for sequence number 1 would miss
   * entities whose first record has been removed by compaction.
   */
  public Source<String, NotUsed> allIds(QueryMode mode) {
    return new JournalSources(stores)
        .whenReadable(mode, () -> scanAllPartitions(mode))
        .statefulMapConcat(
            () -> {
              StreamIndex seen = new StreamIndex(UUID.randomUUID());
              return record -> {
                ByteBuffer key = UTF_8.encode(record.id().persistenceId());
                if (record.isPurge()) {
                  seen.remove(key);
                } else if (record.link().sequenceNr() > 0 && seen.get(key).offset() < 0) {
                  seen.put(key, new StreamHead(0, 0));
                  return List.of(record.id().persistenceId());
                }
                return List.<String>of();
              };
            });
  }

  /**
   * Emits up to {@code limit} IDs after the given one, in the order of {@link String#compareTo}.
   */
  public Source<String, NotUsed> pageOfIds(Optional<String> afterId, long limit) {
    Page page = new Page(afterId, Math.max(0, limit));
    return new JournalSources(stores)
        .whenReadable(
            QueryMode.CURRENT,
            () ->
                Source.lazySource(() -> readPage(page, cache.borrow()))
                    .mapMaterializedValue(_ -> NotUsed.getInstance()))
        .mapConcat(ids -> ids);
  }

  /** Emits the page as one list, and ends the loan however the stream ends. */
  private Source<List<String>, NotUsed> readPage(Page page, SortedIdsCache.Loan loan) {
    SortedIds kept = loan.ids();
    Source<SortedIds, NotUsed> updated =
        kept == null || kept.find(page) == null ? Source.empty() : applyNewRecords(kept, page);
    return updated
        .filter(it -> it.find(page) != null)
        .concatLazy(
            Source.lazySource(() -> scanFromBeginning(loan.maxBytes(), page))
                .mapMaterializedValue(_ -> NotUsed.getInstance()))
        .take(1)
        .map(
            ids -> {
              List<String> found = requireNonNull(ids.find(page), "a new scan covers its page");
              cache.giveBack(loan, ids);
              return found;
            })
        .watchTermination(
            (notUsed, done) -> {
              ForeignStages.detach(done).whenComplete((_, _) -> cache.giveBack(loan, null));
              return notUsed;
            });
  }

  /**
   * Emits the IDs of a new scan. The replicas omit purged entities, so the scan can ignore purges,
   * which could otherwise leave the page short of IDs that have been dropped. A purge during the
   * scan follows the noted positions, so the next request applies it.
   */
  private Source<SortedIds, NotUsed> scanFromBeginning(long maxBytes, Page page) {
    SortedIds ids = new SortedIds(maxBytes);
    return checkPositions(ids)
        .flatMapConcat(
            checks -> {
              advanceToEnds(ids, checks);
              return scanAllPartitions(QueryMode.CURRENT)
                  .fold(ids, (sorted, record) -> addIdOf(record, sorted, page));
            });
  }

  /**
   * Brings kept IDs up to date and emits them. Emits nothing if the log has lost records that they
   * reflect, or if compaction may have removed the tombstone of a purge that they do not reflect.
   */
  private Source<SortedIds, NotUsed> applyNewRecords(SortedIds ids, Page page) {
    return checkPositions(ids)
        .filter(checks -> checks.stream().noneMatch(ScanPage::diverges))
        .flatMapConcat(
            checks -> {
              Map<Integer, QueryStartPosition> changed = new HashMap<>();
              for (int partition = 0; partition < checks.size(); partition++) {
                LogPosition position = ids.positionIn(partition);
                if (checks.get(partition).lastEntry() >= position.offset()) {
                  changed.put(partition, new QueryStartPosition(position, 0));
                }
              }
              advanceToEnds(ids, checks);
              AtomicBoolean isOvertaken = new AtomicBoolean();
              return scan(
                      changed,
                      QueryMode.CURRENT,
                      partition ->
                          noteCompaction(requireNonNull(changed.get(partition)), isOvertaken))
                  .fold(ids, (sorted, record) -> apply(record, sorted, page))
                  .filterNot(_ -> isOvertaken.get());
            });
  }

  /** Returns a check that sets the flag if compaction has passed the start of a scan. */
  private static PageCheck noteCompaction(QueryStartPosition start, AtomicBoolean isOvertaken) {
    return (_, page, _) -> {
      if (page.cleanedTo() > start.position().offset()) {
        isOvertaken.set(true);
      }
      return CompletableFuture.completedFuture(Done.done());
    };
  }

  private static SortedIds apply(ScannedRecord record, SortedIds ids, Page page) {
    if (record.isPurge()) {
      ids.remove(record.id().persistenceId());
    }
    return addIdOf(record, ids, page);
  }

  private static SortedIds addIdOf(ScannedRecord record, SortedIds ids, Page page) {
    if (record.link().sequenceNr() > 0) {
      ids.add(record.id().persistenceId(), page);
    }
    return ids;
  }

  /** Emits the responses to a linearizable check of the IDs' position in each partition. */
  private Source<List<ScanPage>, NotUsed> checkPositions(SortedIds ids) {
    SharedJournalReader reader = SharedJournalReader.of(stores);
    int partitions = stores.requireJournal().partitions();
    return Source.range(0, partitions - 1)
        .mapAsync(partitions, it -> reader.scan(it, ScanRequest.positionCheck(ids.positionIn(it))))
        .grouped(partitions);
  }

  /**
   * Notes the ends that a scan which starts afterwards will reach. It may read further, but
   * applying those records again in order does no harm.
   */
  private static void advanceToEnds(SortedIds ids, List<ScanPage> checks) {
    for (int partition = 0; partition < checks.size(); partition++) {
      ids.advanceTo(partition, checks.get(partition).end());
    }
  }

  private Source<ScannedRecord, NotUsed> scanAllPartitions(QueryMode mode) {
    Map<Integer, QueryStartPosition> startPositions = new HashMap<>();
    IntStream.range(0, stores.requireJournal().partitions())
        .forEach(it -> startPositions.put(it, QueryStartPosition.BEGINNING));
    return scan(startPositions, mode, _ -> PageCheck.NONE);
  }

  private Source<ScannedRecord, NotUsed> scan(
      Map<Integer, QueryStartPosition> startPositions,
      QueryMode mode,
      IntFunction<PageCheck> newPageCheck) {
    return SharedJournalReader.of(stores)
        .readElements(
            ScanFilter.of(IndexKey.all(kind)).withoutValues(),
            startPositions,
            mode,
            newPageCheck,
            () -> scanResult -> CompletableFuture.completedFuture(List.of(scanResult.record())));
  }
}
