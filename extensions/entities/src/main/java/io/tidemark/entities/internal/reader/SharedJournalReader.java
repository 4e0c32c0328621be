package io.tidemark.entities.internal.reader;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Source;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.store.LargeValueStore;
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
import java.util.function.Supplier;

/**
 * The entry point through which all persistence queries, projections and outboxes on a node scan a
 * replicated journal. There is one thread-safe instance for each journal, so that they share their
 * reads of new records and one memory limit.
 *
 * <p>{@link QueryFeedCore} decides what to read. This class performs the I/O for it, exposes the
 * results as Akka Streams sources, and filters out the data of entities that were purged
 * (completely erased) after it was read.
 */
public final class SharedJournalReader {

  private record Element<T>(T value, PurgeCheck check) {}

  private record All(Map<JournalStores, SharedJournalReader> readers)
      implements akka.actor.typed.Extension {}

  private static final class Id extends akka.actor.typed.ExtensionId<All> {
    private static final Id INSTANCE = new Id();

    @Override
    public All createExtension(ActorSystem<?> system) {
      return new All(new ConcurrentHashMap<>());
    }
  }

  private final JournalStores stores;

  /** The positions and buffers of all running queries. Every access must synchronize on this object. */
  private final QueryFeedCore feeds;

  private SharedJournalReader(JournalStores stores) {
    this.stores = stores;
    this.feeds =
        new QueryFeedCore(
            stores.journal().partitions(),
            MemoryBudgetExtension.of(stores.system()).open(MemoryCategory.READS, "queries"),
            new Port());
  }

  public static SharedJournalReader of(JournalStores stores) {
    return Id.INSTANCE
        .apply(stores.system())
        .readers()
        .computeIfAbsent(stores, SharedJournalReader::new);
  }

  /**
   * Reads the partitions in parallel, each in log order.
   *
   * @param converters creates a converter for each materialization. The next record is taken only
   *     when the previous conversion has completed
   */
  public <T> Source<T, NotUsed> read(
      ScanFilter filter,
      Map<Integer, QueryStartPosition> from,
      QueryMode mode,
      Supplier<Function<ScanResult, CompletionStage<T>>> converters) {
    return Source.fromGraph(
        new QueryFeedSource<>(feeds, wake -> feeds.open(filter, from, mode, wake), converters));
  }

  /** Reads the partitions in parallel, and converts each record into any number of elements. No element is emitted after its entity has been purged. */
  public <T> Source<T, NotUsed> elements(
      ScanFilter filter,
      Map<Integer, QueryStartPosition> from,
      QueryMode mode,
      Supplier<Function<ScanResult, CompletionStage<List<T>>>> converters) {
    return this.<List<Element<T>>>read(
            filter,
            from,
            mode,
            () -> {
              Function<ScanResult, CompletionStage<List<T>>> convert = converters.get();
              return found -> {
                PurgeCheck check = purgeCheck(found.requireRecord().id(), found.checkedTo());
                return convert
                    .apply(found)
                    .thenApply(all -> all.stream().map(it -> new Element<>(it, check)).toList());
              };
            })
        .mapConcat(all -> all)
        .via(new PurgeFilterStage<Element<T>>(it -> it.check().isPurged()))
        .map(Element::value);
  }

  /** Reads one page of a partition with a linearizable read, which also renews the partition's {@link PurgeLease}. */
  public CompletionStage<ScanPage> scan(int partition, ScanRequest scan) {
    long askedAt = System.nanoTime();
    return stores.call(
        started ->
            started
                .streams()
                .scan(OperationKind.READ, partition, scan)
                .thenApply(
                    page -> {
                      synchronized (feeds) {
                        feeds.lease(partition).renew(askedAt, System.nanoTime(), page);
                      }
                      return page;
                    }));
  }

  /**
   * Decodes a record's content, loading its parts if it is a large value. The result is null if the
   * record has no value or compaction has removed the parts.
   */
  public CompletionStage<JournalRecord> contentOf(ScannedRecord entry) {
    JournalRecord content = entry.content();
    if (content instanceof JournalRecord.LargeValueCommit large) { return stores
            .call(started -> LargeValueStore.load(started.streams(), entry.id(), large))
            .thenApply(value -> value.map(JournalRecord::decode).orElse(null)); }
return CompletableFuture.completedFuture(content);
  }

  /** Returns the events of the atomic write in a record, or an empty list for any other kind of record. */
  public CompletionStage<List<StoredEvent>> eventsOf(ScannedRecord entry) {
    return contentOf(entry)
        .thenApply(it -> it instanceof JournalRecord.Events write ? write.events() : List.of());
  }

  /** Returns the events in a record. With {@code skipsMigrated}, a record that a journal migration has copied yields none. */
  public CompletionStage<List<StoredEvent>> eventsOf(ScannedRecord entry, boolean skipsMigrated) {
    if (skipsMigrated && entry.isMigrated()) { return CompletableFuture.completedFuture(List.of()); }
return eventsOf(entry);
  }

  /** Waits until every node's current {@link PurgeLease} has expired. After that, no query emits data that was purged before this call. */
  public CompletionStage<Done> outwaitLeases() {
    // Akka's scheduler runs pending tasks early at shutdown, which would cut this wait short.
    return new CompletableFuture<Done>()
        .completeOnTimeout(
            Done.getInstance(), PurgeLease.PURGE_WAIT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Creates a repeatable check of whether the entity has been purged at or above a log offset. */
  public PurgeCheck purgeCheck(StreamId id, long from) {
    return new PurgeCheck(id, from);
  }

  /**
   * Checks whether an entity was purged at or above an offset. It asks the partition only if the
   * node's cached offset of the latest purge cannot rule that out.
   */
  public final class PurgeCheck {
    private final StreamId id;
    private volatile long from;
    private volatile boolean isPurged;

    private PurgeCheck(StreamId id, long from) {
      this.id = id;
      this.from = from;
    }

    /** Returns whether the entity has been purged. The result reflects every purge that has completed before this call. */
    public CompletionStage<Boolean> isPurged() {
      int partition = stores.journal().partitionOf(id);
      synchronized (feeds) {
        if (isPurged || feeds.lease(partition).excludesPurgeFrom(from, System.nanoTime())) {
          return CompletableFuture.completedFuture(isPurged);
        }
      }
      return scan(partition, ScanRequest.lastPurgeOf(id))
          .thenApply(
              page -> {
                isPurged = page.entries().stream().anyMatch(it -> it.offset() >= from);
                from = page.end().offset();
                return isPurged;
              });
    }
  }

  private final class Port implements ScanPort {
    @Override
    public String topic() {
      return stores.journal().topic();
    }

    @Override
    public void ask(
        OperationKind kind, int partition, ScanRequest scan, BiConsumer<ScanPage, Throwable> then) {
      stores
          .call(started -> started.streams().scan(kind, partition, scan))
          .whenCompleteAsync(
              (page, failure) -> locked(() -> then.accept(page, failure)),
              stores.system().executionContext());
    }

    @Override
    public void later(Duration delay, Runnable task) {
      stores
          .system()
          .scheduler()
          .scheduleOnce(delay, () -> locked(task), stores.system().executionContext());
    }

    private void locked(Runnable task) {
      synchronized (feeds) {
        task.run();
      }
    }

    @Override
    public long now() {
      return System.nanoTime();
    }
  }
}
