package io.tidemark.entities.internal.reader;

import akka.Done;
import akka.NotUsed;
import akka.stream.javadsl.Source;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.store.LargeValueStore;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.OperationKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * The entry point through which all persistence queries on a node scan a replicated journal. There
 * is one thread-safe instance for each journal, so that they share their reads of new records and
 * one memory limit.
 *
 * <p>{@link QueryFeedCore} decides what to read. This class performs the I/O for it, exposes the
 * results as Akka Streams sources, and filters out the data of entities that were purged
 * (completely erased) after it was read.
 */
public final class SharedJournalReader {

  private record Element<T>(T value, PurgeCheck check) {}

  private record Registry(Map<JournalStores, SharedJournalReader> readers)
      implements akka.actor.typed.Extension {}

  private static final akka.actor.typed.ExtensionId<Registry> ID =
      ExtensionIds.typed(system -> new Registry(new ConcurrentHashMap<>()));

  private final JournalStores stores;

  /**
   * The positions and buffers of all running queries. Every access must synchronize on this object.
   */
  private final QueryFeedCore feeds;

  private SharedJournalReader(JournalStores stores) {
    this.stores = stores;
    // The journal's number of partitions may be unknown, and an unused partition causes no reads.
    this.feeds =
        new QueryFeedCore(
            JournalTopic.MAX_PARTITIONS,
            MemoryBudgetExtension.of(stores.system()).open(MemoryCategory.READS, "queries"),
            new Port());
  }

  public static SharedJournalReader of(JournalStores stores) {
    return ID.apply(stores.system()).readers().computeIfAbsent(stores, SharedJournalReader::new);
  }

  /**
   * Reads the partitions in parallel, each in log order.
   *
   * @param converterFactory creates a converter for each materialization. The next record is taken
   *     only when the previous conversion has completed
   */
  public <T> Source<T, NotUsed> read(
      ScanFilter filter,
      Map<Integer, QueryStartPosition> startPositions,
      QueryMode mode,
      Supplier<Function<ScanResult, CompletionStage<T>>> converterFactory) {
    return read(filter, startPositions, mode, _ -> PageCheck.NONE, converterFactory);
  }

  private <T> Source<T, NotUsed> read(
      ScanFilter filter,
      Map<Integer, QueryStartPosition> startPositions,
      QueryMode mode,
      IntFunction<PageCheck> newPageCheck,
      Supplier<Function<ScanResult, CompletionStage<T>>> converterFactory) {
    return Source.fromGraph(
        new QueryFeedSource<>(
            feeds,
            wake -> feeds.open(filter, startPositions, mode, wake).withPageChecks(newPageCheck),
            converterFactory));
  }

  /**
   * Reads the partitions in parallel, and converts each record into any number of elements. No
   * element is emitted after a purge has erased its entity.
   *
   * @param newPageCheck creates the check of a partition, for each materialization
   */
  public <T> Source<T, NotUsed> readElements(
      ScanFilter filter,
      Map<Integer, QueryStartPosition> startPositions,
      QueryMode mode,
      IntFunction<PageCheck> newPageCheck,
      Supplier<Function<ScanResult, CompletionStage<List<T>>>> converterFactory) {
    return this.<List<Element<T>>>read(
            filter,
            startPositions,
            mode,
            newPageCheck,
            () -> {
              Function<ScanResult, CompletionStage<List<T>>> convert = converterFactory.get();
              return scanResult -> {
                PurgeCheck check =
                    newPurgeCheck(scanResult.record().id(), scanResult.purgeCheckedOffset());
                return convert
                    .apply(scanResult)
                    .thenApply(
                        elements -> elements.stream().map(it -> new Element<>(it, check)).toList());
              };
            })
        .mapConcat(elements -> elements)
        .via(new PurgeFilterStage<Element<T>>(it -> it.check().isPurged()))
        .map(Element::value);
  }

  /**
   * Reads one page of a partition with a linearizable read, which also renews the partition's
   * {@link PurgeLease}.
   */
  public CompletionStage<ScanPage> scan(int partition, ScanRequest request) {
    long sentAtNanos = System.nanoTime();
    return stores.call(
        started ->
            started
                .partitions()
                .scan(OperationKind.READ, partition, request)
                .thenApply(
                    page -> {
                      synchronized (feeds) {
                        feeds.purgeLease(partition).renew(sentAtNanos, System.nanoTime(), page);
                      }
                      return page;
                    }));
  }

  /**
   * Decodes a record's content, loading its parts if it is a large value. The result is null if the
   * record has no value or compaction has removed the parts.
   */
  public CompletionStage<JournalRecord> loadContent(ScannedRecord record) {
    JournalRecord content = record.decodeValue();
    if (content instanceof JournalRecord.LargeValueCommit large) {
      return stores
          .call(started -> LargeValueStore.load(started.partitions(), record.id(), large))
          .thenApply(value -> value.map(JournalRecord::decode).orElse(null));
    }
    return CompletableFuture.completedFuture(content);
  }

  /**
   * Returns the events of the atomic write in a record, or an empty list for any other kind of
   * record.
   */
  public CompletionStage<List<StoredEvent>> loadEvents(ScannedRecord record) {
    return loadContent(record)
        .thenApply(it -> it instanceof JournalRecord.Events write ? write.events() : List.of());
  }

  /**
   * Waits until every node's current {@link PurgeLease} has expired. After that, no query emits
   * data that was purged before this call.
   */
  public CompletionStage<Done> awaitPurgeLeaseExpiry() {
    // Akka's scheduler runs pending tasks early at shutdown, which would cut this wait short.
    return new CompletableFuture<Done>()
        .completeOnTimeout(
            Done.getInstance(), PurgeLease.PURGE_WAIT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Creates a repeatable check of whether the entity has been purged at or above a log offset. */
  public PurgeCheck newPurgeCheck(StreamId id, long fromOffset) {
    return new PurgeCheck(id, fromOffset);
  }

  /**
   * Checks whether an entity was purged at or above an offset. It asks the partition only if the
   * node's cached offset of the latest purge cannot rule that out.
   */
  public final class PurgeCheck {
    private final StreamId id;
    private volatile long fromOffset;
    private volatile boolean isPurged;

    private PurgeCheck(StreamId id, long fromOffset) {
      this.id = id;
      this.fromOffset = fromOffset;
    }

    /**
     * Returns whether the entity has been purged. The result reflects every purge that has
     * completed before this call.
     */
    public CompletionStage<Boolean> isPurged() {
      int partition = stores.requireJournal().partitionOf(id);
      synchronized (feeds) {
        if (isPurged
            || feeds.purgeLease(partition).excludesPurgeFrom(fromOffset, System.nanoTime())) {
          return CompletableFuture.completedFuture(isPurged);
        }
      }
      return scan(partition, ScanRequest.lastPurgeOf(id))
          .thenApply(
              page -> {
                isPurged = page.entries().stream().anyMatch(it -> it.offset() >= fromOffset);
                fromOffset = page.end().offset();
                return isPurged;
              });
    }
  }

  private final class Port implements ScanPort {
    @Override
    public String topic() {
      return stores.topic();
    }

    @Override
    public void sendScan(
        OperationKind kind,
        int partition,
        ScanRequest request,
        BiConsumer<ScanPage, Throwable> callback) {
      deliver(
          stores.call(started -> started.partitions().scan(kind, partition, request)), callback);
    }

    @Override
    public void sendCheckedScan(
        int partition,
        ScanRequest request,
        Function<ScanPage, CompletionStage<?>> check,
        BiConsumer<ScanPage, Throwable> callback) {
      deliver(
          stores.call(
              started ->
                  started
                      .partitions()
                      .scan(OperationKind.READ_LOCAL, partition, request)
                      .thenCompose(page -> check.apply(page).thenApply(_ -> page))),
          callback);
    }

    private void deliver(
        CompletionStage<ScanPage> result, BiConsumer<ScanPage, Throwable> callback) {
      result.whenCompleteAsync(
          (page, failure) -> runLocked(() -> callback.accept(page, failure)),
          stores.system().executionContext());
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
      stores
          .system()
          .scheduler()
          .scheduleOnce(delay, () -> runLocked(task), stores.system().executionContext());
    }

    private void runLocked(Runnable task) {
      synchronized (feeds) {
        task.run();
      }
    }

    @Override
    public long nowNanos() {
      return System.nanoTime();
    }
  }
}
