package io.tidemark.entities.migration;

import akka.stream.javadsl.Sink;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.PartitionReader;
import io.tidemark.cluster.journal.EventStore;
import io.tidemark.cluster.journal.JournalCommand;
import io.tidemark.cluster.journal.JournalCommand.Entry;
import io.tidemark.cluster.journal.JournalRecord;
import io.tidemark.cluster.journal.JournalRecord.State;
import io.tidemark.cluster.journal.JournalState;
import io.tidemark.cluster.journal.LargeValues;
import io.tidemark.cluster.journal.MigrationStreams;
import io.tidemark.cluster.journal.Replay;
import io.tidemark.cluster.journal.SnapshotStore;
import io.tidemark.cluster.journal.SnapshotStore.Snapshot;
import io.tidemark.cluster.journal.StateStore;
import io.tidemark.cluster.journal.StoredEvent;
import io.tidemark.cluster.journal.StreamId;
import io.tidemark.entities.journal.Stores;
import io.tidemark.stream.StreamLink;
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

/** The replicated journal. Only one thread calls {@link #versions} and {@link #inOrder}. */
final class TidemarkJournal implements StoredJournal {
  /** The offsets of projections are durable states, and mean nothing in another journal. */
  private static final String OWN_STATES = Stores.PROJECTION_PREFIX;

  private static final ByteBuffer CLOSED =
      StandardCharsets.UTF_8.encode(JournalState.HOLDS + MigrationStreams.HOLD);
  private static final int PAGE_BYTES = 32 << 10;
  private static final int MAX_COMMANDS = 250;

  private final Stores stores;
  private final Stores.Started started;
  private final MigrationStreams streams;
  private final PluginCalls plugins;
  private final FinishedMigrations finished;

  /** What the copies have in place of a node: a negative hash of the source's name. */
  private final int origin;

  // What the last scan has found.
  private final long[] ends;
  private final Map<String, Long> purgedAt = new ConcurrentHashMap<>();
  private final Set<String> foreign = ConcurrentHashMap.newKeySet();
  private final Map<Integer, Long> closedAt = new HashMap<>();
  private ReaderOffsets readers = new ReaderOffsets();
  private boolean hasCopies;

  TidemarkJournal(Stores stores, String sourceName) {
    this.stores = stores;
    Stores.Started plain =
        stores.call(CompletableFuture::completedFuture).toCompletableFuture().join();
    this.streams = new MigrationStreams(plain.streams());
    this.started =
        new Stores.Started(
            plain.client(),
            streams,
            new EventStore(streams),
            new SnapshotStore(streams),
            new StateStore(streams));
    this.plugins =
        new PluginCalls(
            stores.system(),
            stores.journalPluginId(),
            stores.block() + ".snapshot-store",
            stores.block() + ".state-store");
    this.origin = sourceName.hashCode() | Integer.MIN_VALUE;
    this.finished = new FinishedMigrations(stores.system(), streams, origin);
    this.ends = new long[stores.journal().partitions()];
  }

  @Override
  public Set<Trait> traits() {
    return ends.length == 1
        ? Set.of(Trait.TIMESTAMPS, Trait.DELETED_STATES, Trait.ORDERED)
        : Set.of(Trait.TIMESTAMPS, Trait.DELETED_STATES);
  }

  @Override
  public String name() {
    return stores.block();
  }

  @Override
  public PluginCalls plugins() {
    return plugins;
  }

  /** It reads the topic itself, because no query lists the entities that have only a snapshot. */
  @Override
  public Map<String, Version> versions() {
    Map<String, Version> all = new HashMap<>();
    foreign.clear();
    readers = new ReaderOffsets();
    for (int partition = 0; partition < ends.length; partition++) {
      PartitionReader reader = readerOf(partition);
      ends[partition] = await(it -> reader.latest());
      records(reader, ends[partition]).forEach(it -> note(it, all));
    }
    return all;
  }

  /** Whether each outbox and projection was at its end in the last {@link #versions}, by name. */
  Map<String, Boolean> projections(ReaderOffsets.Format format, Predicate<String> isCopied) {
    return readers.areAtEnd(
        format, isCopied, group -> await(it -> it.client().admin().describeGroup(group)));
  }

  private void note(ConsumerRecord<ByteBuffer, ByteBuffer> record, Map<String, Version> all) {
    readers.note(record);
    if (CLOSED.equals(record.key())) {
      closedAt.put(record.partition(), record.value() == null ? -1 : record.offset());
    }
    StreamId stream = StreamId.parse(record.key());
    if (stream == null || stream.persistenceId().startsWith(OWN_STATES)) {
      return;
    }
    String id = stream.persistenceId();
    if (record.value() == null) {
      all.remove(id);
      foreign.remove(id);
      purgedAt.put(id, record.offset());
      return;
    }
    long highest =
        stream.kind() == StreamId.Kind.EVENTS
            ? StreamLink.in(record.headers()).number()
            : all.getOrDefault(id, Version.NONE).highest();
    all.put(id, new Version(highest, Version.UNKNOWN, record.offset(), Version.UNKNOWN));
    JournalRecord value = JournalRecord.fieldsOf(record.value());
    if (value instanceof JournalRecord.Events it) {
      noteWriter(id, it.node());
    } else if (value instanceof State it) {
      noteWriter(id, it.node());
    } else if (value instanceof JournalRecord.Large it && !it.migrated()) {
      foreign.add(id);
    }
  }

  private void noteWriter(String id, int node) {
    if (node == origin) {
      hasCopies = true;
    } else {
      foreign.add(id);
    }
  }

  /** Nobody can edit its records. */
  @Override
  public boolean showsEdits() {
    return true;
  }

  @Override
  public boolean isForeign(String id) {
    return foreign.contains(id);
  }

  /** A snapshot does not name its writer. */
  @Override
  public boolean hasOnlyCopies(Set<String> ids) {
    return ids.isEmpty() || hasCopies && foreign.isEmpty();
  }

  @Override
  public boolean hasFinished() {
    return !finished.isEmpty();
  }

  /** Returns whether it was closed at the last {@link #versions}. */
  boolean wasClosed() {
    return closedAt.values().stream().anyMatch(it -> it >= 0);
  }

  /** Returns whether a later migration had closed it at the last {@link #versions}. */
  boolean wasLeftAfterFinish() {
    return closedAt.entrySet().stream()
        .anyMatch(it -> finished.movedAllBefore(it.getKey(), it.getValue()));
  }

  @Override
  public boolean isInUse(List<String> ids) {
    return ids.stream().anyMatch(this::isForeign) || finished.forbidCopyOf(ids);
  }

  @Override
  public void noteFinish(boolean hasAllEntities) {
    finished.add(hasAllEntities);
  }

  @Override
  public void setClosed(boolean isClosed) {
    IntStream.range(0, ends.length)
        .forEach(partition -> await(it -> streams.setClosed(partition, isClosed)));
  }

  @Override
  public long highest(String id) {
    return await(it -> it.events().head(id)).number();
  }

  @Override
  public Cursor<EntityEvent> events(String id, long from, long to) {
    Replay replay =
        await(it -> it.events().head(id).thenApply(head -> it.events().replay(id, head, from, to)));
    return Cursor.flatten(() -> replay.hasNext() ? of(id, await(it -> replay.next())) : null);
  }

  /** Merges the partitions by their events' timestamps. */
  @Override
  public Cursor<EntityEvent> inOrder(Map<String, Long> after) {
    record Next(EntityEvent first, Cursor<EntityEvent> rest) {}
    PriorityQueue<Next> heads =
        new PriorityQueue<>(Comparator.comparingLong(it -> it.first().event().timestamp()));
    Consumer<Cursor<EntityEvent>> advance =
        rest -> Optional.ofNullable(rest.next()).ifPresent(it -> heads.add(new Next(it, rest)));
    List<Cursor<?>> open = new ArrayList<>();
    for (int partition = 0; partition < ends.length && !after.isEmpty(); partition++) {
      var records = records(readerOf(partition), ends[partition]);
      open.add(records);
      advance.accept(
          Cursor.flatten(
              () -> Optional.ofNullable(records.next()).map(this::eventsIn).orElse(null)));
    }
    return Cursor.of(
        () -> {
          Next next = heads.poll();
          if (next == null) {
            return null;
          }
          advance.accept(next.rest());
          return next.first();
        },
        () -> open.forEach(Cursor::close));
  }

  private List<EntityEvent> eventsIn(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    StreamId stream = StreamId.parse(record.key());
    if (stream == null
        || stream.kind() != StreamId.Kind.EVENTS
        || record.offset() <= purgedAt.getOrDefault(stream.persistenceId(), -1L)) {
      return List.of();
    }
    JournalRecord value = JournalRecord.decode(record.value());
    if (value instanceof JournalRecord.Large large) {
      value =
          await(it -> LargeValues.load(it.streams(), stream, large))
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

  /** The first request to the journal creates its topic. */
  private PartitionReader readerOf(int partition) {
    return await(
        it ->
            it.streams()
                .head(partition, "")
                .thenCompose(exists -> it.client().reader(stores.journal().topic(), partition)));
  }

  private Cursor<ConsumerRecord<ByteBuffer, ByteBuffer>> records(PartitionReader reader, long end) {
    var pages =
        reader
            .source(0, end)
            .groupedWeighted(
                PAGE_BYTES,
                it ->
                    (long) JournalCommand.RECORD_BYTES
                        + (it.value() == null ? 0 : it.value().remaining()))
            .runWith(Sink.queue(), stores.system());
    boolean[] hasEnded = {false};
    return Cursor.flatten(
        Cursor.of(
            () -> {
              var page = hasEnded[0] ? null : await(it -> pages.pull()).orElse(null);
              hasEnded[0] = page == null;
              return page;
            },
            () -> {
              pages.cancel();
              reader.close();
            }));
  }

  @Override
  public Optional<Snapshot> latestSnapshot(String id) {
    return await(it -> it.snapshots().load(id, JournalRecord.SnapshotRange.ALL));
  }

  @Override
  public boolean storesStateOf(String id) {
    return true;
  }

  @Override
  public Optional<State> state(String id) {
    return await(it -> it.states().get(id));
  }

  /** A node's commands reach a partition in their order, so they need not wait for each other. */
  @Override
  public void append(List<EntityEvent> events, Map<String, Long> highest) {

    Map<String, Long> last = new HashMap<>(highest);
    List<CompletionStage<Void>> sent = new ArrayList<>();
    for (EntityEvent it : events) {
      Entry entry = started.events().migrated(it.id(), origin, it.number(), List.of(it.event()));
      CompletionStage<Void> stored =
          started.events().append(it.id(), last.put(it.id(), it.number()), List.of(entry));
      sent.add(stored);
      // A large event takes several commands.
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
          it ->
              it.events()
                  .append(
                      id, highest, List.of(it.events().migrated(id, origin, number, List.of()))));
    }
    await(it -> it.events().delete(id, number));
  }

  @Override
  public void save(String id, Snapshot snapshot) {
    await(it -> it.snapshots().save(id, snapshot));
  }

  @Override
  public void put(String id, State state) {
    long current = state(id).map(State::revision).orElse(0L);
    State copy = new State(origin, state.revision(), state.timestamp(), state.tag(), state.value());
    await(it -> it.states().replace(id, current, copy));
  }

  @Override
  public void removeSnapshots(String id) {
    await(it -> it.snapshots().delete(id, JournalRecord.SnapshotRange.ALL));
  }

  @Override
  public void remove(String id) {
    await(it -> it.events().purge(id));
  }

  private <T> T await(Function<Stores.Started, CompletionStage<T>> call) {
    return Stages.await(stores.system(), call.apply(started));
  }
}
