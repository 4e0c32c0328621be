package io.tidemark.entities;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.japi.Pair;
import akka.persistence.Persistence;
import akka.persistence.query.DeletedDurableState;
import akka.persistence.query.DurableStateChange;
import akka.persistence.query.Offset;
import akka.persistence.query.UpdatedDurableState;
import akka.persistence.query.javadsl.DurableStateStorePagedPersistenceIdsQuery;
import akka.persistence.query.javadsl.DurableStateStoreQuery;
import akka.persistence.query.typed.javadsl.DurableStateStoreBySliceQuery;
import akka.persistence.state.javadsl.DurableStateUpdateStore;
import akka.persistence.state.javadsl.GetObjectResult;
import akka.stream.javadsl.Source;
import io.tidemark.entities.internal.journal.DurableStateOperations;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.journal.PayloadSerialization;
import io.tidemark.entities.internal.query.LatestRevisionLoader;
import io.tidemark.entities.internal.query.PersistenceIdSources;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StreamId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The Akka Persistence plugin that stores the state of {@code DurableStateBehavior} entities in
 * Tidemark's replicated journal, and answers queries for state changes by tag or by slices. Queries
 * skip revisions that have already been superseded, and report a purged (completely erased) entity
 * as deleted.
 */
final class JournalDurableStateStore
    implements DurableStateUpdateStore<Object>,
        DurableStateStoreQuery<Object>,
        DurableStateStorePagedPersistenceIdsQuery<Object>,
        DurableStateStoreBySliceQuery<Object> {
  private final ActorSystem<?> system;
  private final JournalStores stores;
  private final DurableStateOperations operations;
  private final PersistenceIdSources persistenceIds;

  private final PayloadSerialization payloads;

  JournalDurableStateStore(JournalStores stores) {
    this.system = stores.system();
    this.stores = stores;
    this.operations = new DurableStateOperations(stores);
    this.persistenceIds = new PersistenceIdSources(stores, StreamId.Kind.STATE);

    this.payloads = new PayloadSerialization(system);
  }

  @Override
  public CompletionStage<GetObjectResult<Object>> getObject(String persistenceId) {
    return operations.get(persistenceId);
  }

  @Override
  public CompletionStage<Done> upsertObject(
      String persistenceId, long revision, Object value, String tag) {
    return operations.put(persistenceId, revision, value, tag);
  }

  @Override
  @SuppressWarnings("deprecation")
  public CompletionStage<Done> deleteObject(String persistenceId) {
    return deleteObject(persistenceId, 0);
  }

  @Override
  public CompletionStage<Done> deleteObject(String persistenceId, long revision) {
    return operations.delete(persistenceId, revision);
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> currentChanges(String tag, Offset offset) {
    return queryByTag(tag, offset, QueryMode.CURRENT);
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> changes(String tag, Offset offset) {
    return queryByTag(tag, offset, QueryMode.LIVE);
  }

  private Source<DurableStateChange<Object>, NotUsed> queryByTag(
      String tag, Offset startOffset, QueryMode mode) {
    return queryChanges(
        ScanFilter.of(IndexKey.tag(StreamId.Kind.STATE, tag)),
        startOffset,
        mode,
        state -> state.tag().equals(tag));
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> currentChangesBySlices(
      String entityType, int minSlice, int maxSlice, Offset offset) {
    return queryChanges(
        ScanFilter.of(IndexKey.type(StreamId.Kind.STATE, entityType)).inSlices(minSlice, maxSlice),
        offset,
        QueryMode.CURRENT,
        it -> true);
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> changesBySlices(
      String entityType, int minSlice, int maxSlice, Offset offset) {
    return queryChanges(
        ScanFilter.of(IndexKey.type(StreamId.Kind.STATE, entityType)).inSlices(minSlice, maxSlice),
        offset,
        QueryMode.LIVE,
        it -> true);
  }

  /**
   * Scans the journal for the durable states that pass the filter, and emits their latest
   * revisions.
   *
   * @param matches checks each revision again, because a newer revision may have another tag than
   *     the record that the scan found
   */
  private Source<DurableStateChange<Object>, NotUsed> queryChanges(
      ScanFilter filter, Offset startOffset, QueryMode mode, Predicate<State> matches) {
    return new OffsetQuery(stores, filter, startOffset, mode)
        .source(() -> converter(mode, matches));
  }

  private OffsetQuery.RecordConverter<DurableStateChange<Object>> converter(
      QueryMode mode, Predicate<State> matches) {
    LatestRevisionLoader revisionLoader = new LatestRevisionLoader(stores, mode);
    return scanResult ->
        revisionLoader
            .stateToEmit(scanResult)
            .thenApply(it -> toChangeFactories(scanResult.record(), it.filter(matches)));
  }

  /** Lists the IDs of durable states, including deleted states, which keep their revision. */
  @Override
  public Source<String, NotUsed> currentPersistenceIds(Optional<String> afterId, long limit) {
    return persistenceIds.pageOfIds(afterId, limit);
  }

  /**
   * Deserializes a state, and returns a function that builds its update or deletion once the
   * query's offset is known. The list is empty if there is no state to emit.
   */
  private List<Function<Offset, DurableStateChange<Object>>> toChangeFactories(
      ScannedRecord record, Optional<State> stateToEmit) {
    if (stateToEmit.isEmpty()) {
      return List.of();
    }
    State state = stateToEmit.get();
    String persistenceId = record.id().persistenceId();
    if (state.value().isEmpty()) {
      return List.of(
          offset ->
              new DeletedDurableState<>(
                  persistenceId, state.revision(), offset, state.timestamp()));
    }
    Object value = payloads.deserialize(persistenceId, state.value().get());
    return List.of(
        offset ->
            new UpdatedDurableState<>(
                persistenceId, state.revision(), value, offset, state.timestamp()));
  }

  @Override
  public int sliceForPersistenceId(String persistenceId) {
    return StreamId.Kind.STATE.of(persistenceId).slice();
  }

  @Override
  public List<Pair<Integer, Integer>> sliceRanges(int numberOfRanges) {
    return Persistence.get(system).getSliceRanges(numberOfRanges);
  }
}
