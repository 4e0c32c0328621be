package io.tidemark.migration.internal.journal;

import static java.util.Objects.requireNonNull;
import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Sink;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.PartitionReader;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.MigrationJournalPartitions;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.projection.ProjectionStore;
import io.tidemark.internal.entityjournal.state.JournalState;
import io.tidemark.internal.entityjournal.store.EventReplay;
import io.tidemark.internal.entityjournal.store.EventStore;
import io.tidemark.internal.entityjournal.store.LargeValueStore;
import io.tidemark.internal.entityjournal.store.SnapshotStore;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.internal.entityjournal.store.StateStore;
import io.tidemark.internal.format.StreamLinkHeader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Tidemark's replicated journal as the source or target of a journal migration.
 *
 * <p>It lists the entities by scanning the journal's topic, and writes serialized data directly,
 * which preserves timestamps and tags. Copied events and states are marked with a hash that
 * identifies the source journal, for example by its database and table. A repeated migration can
 * thus distinguish its own copies from the application's writes, which it must never overwrite.
 *
 * <p>Only one thread may call the methods that scan the topic, {@link #versions} and {@link
 * #inOrder}.
 */
public final class TidemarkJournal implements StoredJournal {
  /** The key of the record with which a migration closes a partition to the application's writes. */
  private static final ByteBuffer CLOSED =
      StandardCharsets.UTF_8.encode(JournalState.HOLDS + MigrationJournalPartitions.HOLD);
  private static final int PAGE_BYTES = 32 << 10;
  private static final int MAX_COMMANDS = 250;

  private final JournalStores stores;
  private final JournalStores.Started started;
  private final MigrationJournalPartitions streams;
  private final PersistencePluginClient plugins;
  private final MigrationCompletionMarkers completionMarkers;

  /**
   * A hash of the source journal's name, which is stored in copied records in place of the writing node's ID. It is negative, unlike any node ID.
   */
  private final int origin;

  // The following fields hold the results of the last scan of the topic.
  private final long[] ends;
  private final Map<String, Long> purgedAt = new ConcurrentHashMap<>();
  private final Set<String> writtenByOthers = ConcurrentHashMap.newKeySet();
  private final Map<Integer, Long> closedAt = new HashMap<>();
  private OutboxOffsets outboxes = new OutboxOffsets();
  private boolean hasCopies;

  /**
   * Opens the journal, and blocks until its client has started.
   *
   * @param sourceName the name of the migration's source if this journal is the target, and otherwise empty
   */
  public TidemarkJournal(
      ActorSystem<?> system, String journalId, String snapshotStoreId, String sourceName) {
    this.stores = JournalStores.of(system, journalId);
    JournalStores.Started plain =
        stores.call(CompletableFuture::completedFuture).toCompletableFuture().join();
    this.streams = new MigrationJournalPartitions(plain.streams());
    this.started =
        new JournalStores.Started(
            plain.client(),
            streams,
            new EventStore(streams),
            new SnapshotStore(streams),
            new StateStore(streams));
    // Durable states are read directly from the journal that the journal plugin names.
    this.plugins = new PersistencePluginClient(system, journalId, snapshotStoreId, journalId);
    this.origin = sourceName.hashCode() | Integer.MIN_VALUE;
    this.completionMarkers = new MigrationCompletionMarkers(stores.system(), streams, origin);
    this.ends = new long[stores.journal().partitions()];
  }

  @Override
  public Set<Characteristic> traits() {
    if (ends.length == 1) { return Set.of(Characteristic.TIMESTAMPS, Characteristic.DELETED_STATES, Characteristic.ORDERED)
        ; } return Set.of(Characteristic.TIMESTAMPS, Characteristic.DELETED_STATES);
  }

  @Override
  public String name() {
    return stores.journal().topic();
  }

  @Override
  public PersistencePluginClient plugins() {
    return plugins;
  }

  /** Computes the entities' fingerprints by scanning the whole topic, because no query lists the entities that have only a snapshot. */
  @Override
  public Map<String, EntityFingerprint> versions() {
    Map<String, EntityFingerprint> all = new HashMap<>();
    writtenByOthers.clear();
    outboxes = new OutboxOffsets();
    for (int partition = 0; partition < ends.length; partition++) {
      PartitionReader reader = readerOf(partition);
      ends[partition] = await(it -> reader.latest());
      records(reader, ends[partition]).forEach(it -> note(it, all));
    }
    return all;
  }

  /**
   * Returns, by name, whether each outbox and projection has processed all the events that the last
   * call of {@link #versions} found.
   */
  public Map<String, Boolean> projections(Predicate<String> isCopied) {
    Map<String, Boolean> all =
        outboxes.areAtEnd(
            isCopied,
            group -> await(journalStores -> journalStores.client().admin().describeGroup(group)));
    all.putAll(projectionOffsets().areAtEnd(isCopied));
    return all;
  }

  public TidemarkProjections projectionOffsets() {
    return new TidemarkProjections(stores.system(), streams);
  }

  /** Updates the fingerprints and the other results of a scan from one record of the journal's topic. */
  private void note(
      ConsumerRecord<ByteBuffer, ByteBuffer> record, Map<String, EntityFingerprint> all) {
    outboxes.note(record);
    if (CLOSED.equals(record.key())) {
      closedAt.put(record.partition(), record.value() == null ? -1 : record.offset());
    }
    StreamId stream = StreamId.parse(record.key());
    // The offsets of projections are not entities, and TidemarkProjections carries them over.
    if (stream == null || stream.persistenceId().startsWith(ProjectionStore.PREFIX)) {
      return;
    }
    String id = stream.persistenceId();
    if (record.value() == null) {
      all.remove(id);
      writtenByOthers.remove(id);
      purgedAt.put(id, record.offset());
      return;
    }
    long highest =
        stream.kind() == StreamId.Kind.EVENTS
            ? StreamLinkHeader.requireIn(record.headers()).number()
            : all.getOrDefault(id, EntityFingerprint.NONE).highest();
    all.put(
        id,
        new EntityFingerprint(
            highest, EntityFingerprint.UNKNOWN, record.offset(), EntityFingerprint.UNKNOWN));
    JournalRecord value = JournalRecord.fieldsOf(record.value());
    if (value instanceof JournalRecord.Events it) {
      noteWriter(id, it.node());
    } else if (value instanceof State it) {
      noteWriter(id, it.node());
    } else if (value instanceof JournalRecord.LargeValueCommit it && !it.migrated()) {
      writtenByOthers.add(id);
    }
  }

  private void noteWriter(String id, int node) {
    if (node == origin) {
      hasCopies = true;
    } else {
      writtenByOthers.add(id);
    }
  }

  /** Returns true, because records in the log cannot be changed in place. */
  @Override
  public boolean showsEdits() {
    return true;
  }

  @Override
  public boolean isForeign(String id) {
    return writtenByOthers.contains(id);
  }

  /** Returns whether the journal is empty, or the last scan found only this migration's copies. At least one record must be marked as a copy, because snapshots do not record who wrote them. */
  @Override
  public boolean hasOnlyCopies(Set<String> ids) {
    return ids.isEmpty() || (hasCopies && writtenByOthers.isEmpty());
  }

  @Override
  public boolean hasFinished() {
    return !completionMarkers.isEmpty();
  }

  /**
   * Returns whether a migration had closed this journal to writes at the last call of {@link
   * #versions}.
   */
  public boolean wasClosed() {
    return closedAt.values().stream().anyMatch(it -> it >= 0);
  }

  /**
   * Returns whether this migration had finished, and a later one had then closed this journal to
   * writes, as of the last call of {@link #versions}.
   */
  public boolean wasLeftAfterFinish() {
    return closedAt.entrySet().stream()
        .anyMatch(it -> completionMarkers.movedAllBefore(it.getKey(), it.getValue()));
  }

  @Override
  public boolean isInUse(List<String> ids) {
    return ids.stream().anyMatch(this::isForeign) || completionMarkers.forbidCopyOf(ids);
  }

  @Override
  public void noteFinish(boolean hasAllEntities) {
    completionMarkers.add(hasAllEntities);
  }

  @Override
  public void setClosed(boolean isClosed) {
    IntStream.range(0, ends.length)
        .forEach(partition -> await(it -> streams.setClosed(partition, isClosed)));
  }

  @Override
  public long highest(String id) {
    return await(journalStores -> journalStores.events().head(id)).number();
  }

  @Override
  public ResultCursor<EntityEvent> events(String id, long from, long to) {
    EventReplay replay =
        await(
            journalStores ->
                journalStores
                    .events()
                    .head(id)
                    .thenApply(head -> journalStores.events().replay(id, head, from, to)));
    return ResultCursor.flatten(() -> replay.hasNext() ? of(id, await(it -> replay.next())) : null);
  }

  /** Returns the events up to the end of the last scan, merging the partitions by timestamp. */
  @Override
  public ResultCursor<EntityEvent> inOrder(Map<String, Long> after) {
    record Next(EntityEvent first, ResultCursor<EntityEvent> rest) {}
    PriorityQueue<Next> heads =
        new PriorityQueue<>(Comparator.comparingLong(it -> it.first().event().timestamp()));
    Consumer<ResultCursor<EntityEvent>> advance =
        rest -> Optional.ofNullable(rest.next()).ifPresent(it -> heads.add(new Next(it, rest)));
    List<ResultCursor<?>> open = new ArrayList<>();
    for (int partition = 0; partition < ends.length && !after.isEmpty(); partition++) {
      var records = records(readerOf(partition), ends[partition]);
      open.add(records);
      advance.accept(
          ResultCursor.flatten(
              () -> Optional.ofNullable(records.next()).map(this::eventsIn).orElse(null)));
    }
    return ResultCursor.of(
        () -> {
          Next next = heads.poll();
          if (next == null) {
            return null;
          }
          advance.accept(next.rest());
          return next.first();
        },
        () -> open.forEach(ResultCursor::close));
  }

  /** Decodes the events in a record. Returns none if it is another kind of record, or its entity was purged afterwards. */
  private List<EntityEvent> eventsIn(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    StreamId stream = StreamId.parse(record.key());
    if (stream == null
        || stream.kind() != StreamId.Kind.EVENTS
        || record.offset() <= purgedAt.getOrDefault(stream.persistenceId(), -1L)) {
      return List.of();
    }
    JournalRecord value = JournalRecord.decode(requireNonNull(record.value(), "the scan has recorded every tombstone as a purge"));
    if (value instanceof JournalRecord.LargeValueCommit large) {
      value =
          await(journalStores -> LargeValueStore.load(journalStores.streams(), stream, large))
              .map(JournalRecord::decode)
              .orElse(null);
    }
    return value instanceof JournalRecord.Events write
        ? of(stream.persistenceId(), write.events())
        : List.of();
  }

  private static List<EntityEvent> of(String id, List<StoredEvent> events) {
    return events.stream().map(it -> new EntityEvent(id, it)).toList();
  }

  /** Opens a reader after a dummy lookup, which creates the journal's topic if it is missing. */
  private PartitionReader readerOf(int partition) {
    return await(
        journalStores ->
            journalStores
                .streams()
                .head(partition, "")
                .thenCompose(
                    exists -> journalStores.client().reader(stores.journal().topic(), partition)));
  }

  /** Reads a partition's records from its start to the given offset. Closing the cursor stops the reader. */
  private ResultCursor<ConsumerRecord<ByteBuffer, ByteBuffer>> records(
      PartitionReader reader, long end) {
    var pages =
        reader
            .source(0, end)
            .groupedWeighted(
                PAGE_BYTES,
                record ->
                    (long) JournalCommand.RECORD_BYTES
                        + (record.value() == null ? 0 : record.value().remaining()))
            .runWith(Sink.queue(), stores.system());
    boolean[] hasEnded = {false};
    return ResultCursor.flatten(
        ResultCursor.of(
            () -> {
              if (hasEnded[0]) { return null; } var page = await(it -> ForeignStages.detachInline(pages.pull())).orElse(null);
              hasEnded[0] = page == null;
              return page;
            },
            () -> {
              pages.cancel();
              reader.stop();
            }));
  }

  @Override
  public Optional<Snapshot> latestSnapshot(String id) {
    return await(
        journalStores -> journalStores.snapshots().load(id, JournalRecord.SnapshotRange.ALL));
  }

  @Override
  public boolean storesStateOf(String id) {
    return true;
  }

  @Override
  public Optional<State> state(String id) {
    return await(journalStores -> journalStores.states().get(id));
  }

  /** Appends the events, marked as copies. The appends are pipelined, which is safe because a partition runs a node's commands in order. */
  @Override
  public void append(List<EntityEvent> events, Map<String, Long> highest) {

    Map<String, Long> last = new HashMap<>(highest);
    List<CompletionStage<Void>> sent = new ArrayList<>();
    for (EntityEvent event : events) {
      Entry entry =
          started.events().migrated(event.id(), origin, event.number(), List.of(event.event()));
      CompletionStage<Void> stored =
          started.events().append(event.id(), last.put(event.id(), event.number()), List.of(entry));
      sent.add(stored);
      // A large event is written with several commands, so wait, or the next event could overtake
      // it.
      if (sent.size() == MAX_COMMANDS
          || entry.value().remaining() > started.streams().maxBytes() / 2) {
        awaitAll(sent);
      }
    }
    awaitAll(sent);
  }

  private void awaitAll(List<CompletionStage<Void>> sent) {
    sent.forEach(one -> await(it -> one));
    sent.clear();
  }

  @Override
  public void deleteTo(String id, long number) {
    long highest = highest(id);
    if (highest < number) {
      await(
          journalStores ->
              journalStores
                  .events()
                  .append(
                      id,
                      highest,
                      List.of(journalStores.events().migrated(id, origin, number, List.of()))));
    }
    await(journalStores -> journalStores.events().delete(id, number));
  }

  @Override
  public void save(String id, Snapshot snapshot) {
    await(journalStores -> journalStores.snapshots().save(id, snapshot));
  }

  @Override
  public void put(String id, State state) {
    long current = state(id).map(State::revision).orElse(0L);
    State copy = new State(origin, state.revision(), state.timestamp(), state.tag(), state.value());
    await(journalStores -> journalStores.states().replace(id, current, copy));
  }

  @Override
  public void removeSnapshots(String id) {
    await(journalStores -> journalStores.snapshots().delete(id, JournalRecord.SnapshotRange.ALL));
  }

  @Override
  public void remove(String id) {
    await(journalStores -> journalStores.events().purge(id));
  }

  private <T> T await(Function<JournalStores.Started, CompletionStage<T>> call) {
    return BlockingAwait.await(stores.system(), call.apply(started));
  }
}
