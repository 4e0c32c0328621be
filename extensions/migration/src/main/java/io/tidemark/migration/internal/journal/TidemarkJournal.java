package io.tidemark.migration.internal.journal;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Sink;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.TidemarkClient;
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
import java.util.function.Predicate;

/**
 * Tidemark's replicated journal as the source or target of a journal migration.
 *
 * <p>It lists the entities by scanning the journal's topic, and writes serialized data directly,
 * which preserves timestamps and tags. Copied events and states are marked with a hash that
 * identifies the source journal, for example by its database and table. A repeated migration can
 * thus distinguish its own copies from the application's writes, which it must never overwrite.
 *
 * <p>Only one thread may call the methods that scan the topic, {@link #readFingerprints} and {@link
 * #readEventsInGlobalOrder}.
 */
public final class TidemarkJournal implements StoredJournal {
  /**
   * The key of the record with which a migration closes a partition to the application's writes.
   */
  private static final ByteBuffer CLOSED_MARKER_KEY =
      StandardCharsets.UTF_8.encode(
          JournalState.COMPACTION_LIMIT_PREFIX + MigrationJournalPartitions.CLOSED_LIMIT_NAME);

  private static final int PAGE_BYTES = 32 << 10;
  private static final int MAX_IN_FLIGHT_APPENDS = 250;

  private final JournalStores stores;
  private final TidemarkClient client;
  private final MigrationJournalPartitions streams;
  private final EventStore eventStore;
  private final SnapshotStore snapshotStore;
  private final StateStore stateStore;
  private final PersistencePluginClient plugins;
  private final MigrationCompletionMarkers completionMarkers;

  /**
   * A hash of the source journal's name, which is stored in copied records in place of the writing
   * node's ID. It is negative, unlike any node ID.
   */
  private final int sourceHash;

  // The following fields hold the results of the last scan of the topic.
  private final long[] endOffsets;
  private final Map<String, Long> purgeOffsets = new ConcurrentHashMap<>();
  private final Set<String> writtenByOthers = ConcurrentHashMap.newKeySet();
  private final Map<Integer, Long> closedMarkerOffsets = new HashMap<>();
  private OutboxOffsets outboxes = new OutboxOffsets();
  private boolean hasCopies;

  /**
   * Opens the journal, and blocks until its client has started.
   *
   * @param sourceName the name of the migration's source if this journal is the target, and
   *     otherwise empty
   */
  public TidemarkJournal(
      ActorSystem<?> system, String journalId, String snapshotStoreId, String sourceName) {
    this.stores = JournalStores.of(system, journalId);
    JournalStores.Started applicationStores =
        stores.call(CompletableFuture::completedFuture).toCompletableFuture().join();
    this.client = applicationStores.client();
    this.streams = new MigrationJournalPartitions(applicationStores.partitions());
    this.eventStore = new EventStore(streams);
    this.snapshotStore = new SnapshotStore(streams);
    this.stateStore = new StateStore(streams);
    // Durable states are read directly from the journal that the journal plugin names.
    this.plugins = new PersistencePluginClient(system, journalId, snapshotStoreId, journalId);
    this.sourceHash = sourceName.hashCode() | Integer.MIN_VALUE;
    this.completionMarkers = new MigrationCompletionMarkers(stores.system(), streams, sourceHash);
    this.endOffsets = new long[stores.journal().partitions()];
  }

  @Override
  public Set<Characteristic> characteristics() {
    if (endOffsets.length == 1) {
      return Set.of(
          Characteristic.KEEPS_TIMESTAMPS,
          Characteristic.KEEPS_DELETED_STATES,
          Characteristic.GLOBAL_ORDER);
    }
    return Set.of(Characteristic.KEEPS_TIMESTAMPS, Characteristic.KEEPS_DELETED_STATES);
  }

  @Override
  public String name() {
    return stores.journal().topic();
  }

  @Override
  public PersistencePluginClient plugins() {
    return plugins;
  }

  /**
   * Computes the entities' fingerprints by scanning the whole topic, because no query lists the
   * entities that have only a snapshot.
   */
  @Override
  public Map<String, EntityFingerprint> readFingerprints() {
    Map<String, EntityFingerprint> fingerprints = new HashMap<>();
    writtenByOthers.clear();
    outboxes = new OutboxOffsets();
    for (int partition = 0; partition < endOffsets.length; partition++) {
      PartitionReader reader = openReader(partition);
      endOffsets[partition] = await(reader.latest());
      readRecords(reader, endOffsets[partition])
          .forEach(it -> applyScannedRecord(it, fingerprints));
    }
    return fingerprints;
  }

  /**
   * Returns, by name, whether each outbox and projection has processed all the events that the last
   * call of {@link #readFingerprints} found.
   */
  public Map<String, ProjectionProgress> checkProjectionsCaughtUp(Predicate<String> isCopied) {
    Map<String, ProjectionProgress> caughtUpByName = projectionOffsets().checkCaughtUp(isCopied);
    outboxes
        .checkCaughtUp(
            stores.journal(), isCopied, group -> await(client.admin().describeGroup(group)))
        .forEach(
            (name, isCaughtUp) ->
                caughtUpByName.put(name, new ProjectionProgress(isCaughtUp, List.of())));
    return caughtUpByName;
  }

  public TidemarkProjections projectionOffsets() {
    return new TidemarkProjections(stores.system(), streams);
  }

  /**
   * Updates the fingerprints and the other results of a scan from one record of the journal's
   * topic.
   */
  private void applyScannedRecord(
      ConsumerRecord<ByteBuffer, ByteBuffer> record, Map<String, EntityFingerprint> fingerprints) {
    outboxes.applyRecord(record);
    if (CLOSED_MARKER_KEY.equals(record.key())) {
      closedMarkerOffsets.put(record.partition(), record.value() == null ? -1 : record.offset());
    }
    StreamId stream = StreamId.parse(record.key());
    // The offsets of projections are not entities, and TidemarkProjections carries them over.
    if (stream == null
        || stream.persistenceId().startsWith(ProjectionStore.PERSISTENCE_ID_PREFIX)) {
      return;
    }
    String persistenceId = stream.persistenceId();
    if (record.value() == null) {
      fingerprints.remove(persistenceId);
      writtenByOthers.remove(persistenceId);
      purgeOffsets.put(persistenceId, record.offset());
      return;
    }
    long highestSequenceNr =
        stream.kind() == StreamId.Kind.EVENTS
            ? StreamLinkHeader.requireIn(record.headers()).sequenceNr()
            : fingerprints.getOrDefault(persistenceId, EntityFingerprint.NONE).highestSequenceNr();
    fingerprints.put(
        persistenceId,
        new EntityFingerprint(
            highestSequenceNr,
            EntityFingerprint.UNKNOWN,
            record.offset(),
            EntityFingerprint.UNKNOWN));
    JournalRecord value = JournalRecord.decodeLeadingFields(record.value());
    if (value instanceof JournalRecord.Events it) {
      recordWriter(persistenceId, it.node());
    } else if (value instanceof State it) {
      recordWriter(persistenceId, it.node());
    } else if (value instanceof JournalRecord.LargeValueCommit it && !it.migrated()) {
      writtenByOthers.add(persistenceId);
    }
  }

  private void recordWriter(String persistenceId, int nodeId) {
    if (nodeId == sourceHash) {
      hasCopies = true;
    } else {
      writtenByOthers.add(persistenceId);
    }
  }

  /** Returns true, because records in the log cannot be changed in place. */
  @Override
  public boolean detectsEdits() {
    return true;
  }

  @Override
  public boolean isWrittenByOthers(String persistenceId) {
    return writtenByOthers.contains(persistenceId);
  }

  /**
   * Returns whether the journal is empty, or the last scan found only this migration's copies. At
   * least one record must be marked as a copy, because snapshots do not record who wrote them.
   */
  @Override
  public boolean hasOnlyCopies(Set<String> ids) {
    return ids.isEmpty() || (hasCopies && writtenByOthers.isEmpty());
  }

  @Override
  public boolean isMigrationFinished() {
    return !completionMarkers.isEmpty();
  }

  /**
   * Returns whether a migration had closed this journal to writes at the last call of {@link
   * #readFingerprints}.
   */
  public boolean wasClosed() {
    return closedMarkerOffsets.values().stream().anyMatch(it -> it >= 0);
  }

  /**
   * Returns whether this migration had finished, and a later one had then closed this journal to
   * writes, as of the last call of {@link #readFingerprints}.
   */
  public boolean wasClosedAfterFinish() {
    return closedMarkerOffsets.entrySet().stream()
        .anyMatch(it -> completionMarkers.finishedAllBefore(it.getKey(), it.getValue()));
  }

  @Override
  public boolean isInUse(List<String> ids) {
    return ids.stream().anyMatch(this::isWrittenByOthers) || completionMarkers.forbidCopyOf(ids);
  }

  @Override
  public void markMigrationFinished(boolean hasAllEntities) {
    completionMarkers.write(hasAllEntities);
  }

  @Override
  public void setClosedToWrites(boolean isClosed) {
    for (int partition = 0; partition < endOffsets.length; partition++) {
      await(streams.setClosed(partition, isClosed));
    }
  }

  @Override
  public long readHighestSequenceNr(String persistenceId) {
    return await(eventStore.readHead(persistenceId)).sequenceNr();
  }

  @Override
  public ResultCursor<EntityEvent> readEvents(
      String persistenceId, long fromSequenceNr, long toSequenceNr) {
    EventReplay replay =
        await(
            eventStore
                .readHead(persistenceId)
                .thenApply(
                    head -> eventStore.replay(persistenceId, head, fromSequenceNr, toSequenceNr)));
    return ResultCursor.flatten(
        () -> replay.hasNext() ? toEntityEvents(persistenceId, await(replay.next())) : null);
  }

  /** Returns the events up to the end of the last scan, merging the partitions by timestamp. */
  @Override
  public ResultCursor<EntityEvent> readEventsInGlobalOrder(Map<String, Long> afterSequenceNrs) {
    record PartitionHead(EntityEvent first, ResultCursor<EntityEvent> rest) {}
    PriorityQueue<PartitionHead> heads =
        new PriorityQueue<>(Comparator.comparingLong(it -> it.first().event().timestamp()));
    Consumer<ResultCursor<EntityEvent>> advance =
        rest ->
            Optional.ofNullable(rest.next())
                .ifPresent(it -> heads.add(new PartitionHead(it, rest)));
    List<ResultCursor<?>> openCursors = new ArrayList<>();
    for (int partition = 0;
        partition < endOffsets.length && !afterSequenceNrs.isEmpty();
        partition++) {
      var records = readRecords(openReader(partition), endOffsets[partition]);
      openCursors.add(records);
      advance.accept(
          ResultCursor.flatten(
              () -> Optional.ofNullable(records.next()).map(this::eventsIn).orElse(null)));
    }
    return ResultCursor.of(
        () -> {
          PartitionHead next = heads.poll();
          if (next == null) {
            return null;
          }
          advance.accept(next.rest());
          return next.first();
        },
        () -> openCursors.forEach(ResultCursor::close));
  }

  /**
   * Decodes the events in a record. Returns none if it is another kind of record, or its entity was
   * purged afterwards.
   */
  private List<EntityEvent> eventsIn(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    StreamId stream = StreamId.parse(record.key());
    if (stream == null
        || stream.kind() != StreamId.Kind.EVENTS
        || record.offset() <= purgeOffsets.getOrDefault(stream.persistenceId(), -1L)) {
      return List.of();
    }
    JournalRecord value =
        JournalRecord.decode(
            requireNonNull(record.value(), "the scan has recorded every tombstone as a purge"));
    if (value instanceof JournalRecord.LargeValueCommit large) {
      value =
          await(LargeValueStore.load(streams, stream, large))
              .map(JournalRecord::decode)
              .orElse(null);
    }
    return value instanceof JournalRecord.Events write
        ? toEntityEvents(stream.persistenceId(), write.events())
        : List.of();
  }

  private static List<EntityEvent> toEntityEvents(String persistenceId, List<StoredEvent> events) {
    return events.stream().map(it -> new EntityEvent(persistenceId, it)).toList();
  }

  /** Opens a reader after a dummy lookup, which creates the journal's topic if it is missing. */
  private PartitionReader openReader(int partition) {
    return await(
        streams
            .readHead(partition, "")
            .thenCompose(exists -> client.reader(stores.journal().topic(), partition)));
  }

  /**
   * Reads a partition's records from its start to the given offset. Closing the cursor stops the
   * reader.
   */
  private ResultCursor<ConsumerRecord<ByteBuffer, ByteBuffer>> readRecords(
      PartitionReader reader, long endOffset) {
    var pages =
        reader
            .source(0, endOffset)
            .groupedWeighted(
                PAGE_BYTES,
                record ->
                    (long) JournalCommand.RECORD_OVERHEAD_BYTES
                        + (record.value() == null ? 0 : record.value().remaining()))
            .runWith(Sink.queue(), stores.system());
    boolean[] hasEnded = {false};
    return ResultCursor.flatten(
        ResultCursor.of(
            () -> {
              if (hasEnded[0]) {
                return null;
              }
              var page = await(ForeignStages.detachInline(pages.pull())).orElse(null);
              hasEnded[0] = page == null;
              return page;
            },
            () -> {
              pages.cancel();
              reader.stop();
            }));
  }

  @Override
  public Optional<Snapshot> readLatestSnapshot(String persistenceId) {
    return await(snapshotStore.load(persistenceId, JournalRecord.SnapshotRange.ALL));
  }

  @Override
  public boolean canStoreStateOf(String persistenceId) {
    return true;
  }

  @Override
  public Optional<State> readState(String persistenceId) {
    return await(stateStore.get(persistenceId));
  }

  /**
   * Appends the events, marked as copies. The appends are pipelined, which is safe because a
   * partition runs a node's commands in order.
   */
  @Override
  public void append(List<EntityEvent> events, Map<String, Long> previousSequenceNrs) {

    Map<String, Long> lastSequenceNrs = new HashMap<>(previousSequenceNrs);
    List<CompletionStage<Void>> inFlight = new ArrayList<>();
    for (EntityEvent event : events) {
      Entry entry =
          eventStore.encodeMigratedWrite(
              event.persistenceId(), sourceHash, event.sequenceNr(), List.of(event.event()));
      CompletionStage<Void> stored =
          eventStore.append(
              event.persistenceId(),
              lastSequenceNrs.put(event.persistenceId(), event.sequenceNr()),
              List.of(entry));
      inFlight.add(stored);
      // A large event is written with several commands, so wait, or the next event could overtake
      // it.
      if (inFlight.size() == MAX_IN_FLIGHT_APPENDS
          || entry.value().remaining() > streams.maxBytes() / 2) {
        awaitAll(inFlight);
      }
    }
    awaitAll(inFlight);
  }

  private void awaitAll(List<CompletionStage<Void>> inFlight) {
    inFlight.forEach(this::await);
    inFlight.clear();
  }

  @Override
  public void deleteEventsTo(String persistenceId, long toSequenceNr) {
    long highestSequenceNr = readHighestSequenceNr(persistenceId);
    if (highestSequenceNr < toSequenceNr) {
      Entry emptyWrite =
          eventStore.encodeMigratedWrite(persistenceId, sourceHash, toSequenceNr, List.of());
      await(eventStore.append(persistenceId, highestSequenceNr, List.of(emptyWrite)));
    }
    await(eventStore.delete(persistenceId, toSequenceNr));
  }

  @Override
  public void saveSnapshot(String persistenceId, Snapshot snapshot) {
    await(snapshotStore.save(persistenceId, snapshot));
  }

  @Override
  public void saveState(String persistenceId, State state) {
    long currentRevision = readState(persistenceId).map(State::revision).orElse(0L);
    State copy =
        new State(sourceHash, state.revision(), state.timestamp(), state.tag(), state.value());
    await(stateStore.replace(persistenceId, currentRevision, copy));
  }

  @Override
  public void removeSnapshots(String persistenceId) {
    await(snapshotStore.delete(persistenceId, JournalRecord.SnapshotRange.ALL));
  }

  @Override
  public void removeEntity(String persistenceId) {
    await(eventStore.purge(persistenceId, "", /* dropsUnread= */ true));
  }

  private <T> T await(CompletionStage<T> operation) {
    return BlockingAwait.await(stores.system(), operation);
  }
}
