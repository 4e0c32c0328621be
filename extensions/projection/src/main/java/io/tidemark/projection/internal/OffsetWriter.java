package io.tidemark.projection.internal;

import static java.util.concurrent.CompletableFuture.completedFuture;

import akka.persistence.query.Offset;
import akka.stream.KillSwitches;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.Flow;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.JournalOffset;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.query.ObservedElement;
import io.tidemark.entities.internal.query.QueryObserver;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Phase;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Position;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.projection.ProjectionSource;
import io.tidemark.internal.entityjournal.projection.ProjectionSource.Query;
import io.tidemark.internal.entityjournal.projection.ProjectionStore;
import io.tidemark.internal.entityjournal.projection.Stages;
import io.tidemark.internal.entityjournal.projection.StoredProjection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Saves the offsets of one instance of a projection, from a start of its stream until that stream
 * fails or stops. This class is thread-safe.
 *
 * <p>An offset is stored in a {@link ProjectionRecord}, which is a durable state with a revision
 * number in the replicated journal. During a failover, an instance that seems to have stopped can
 * still work on the same events as its successor. Before it reads an event, each writer therefore
 * takes over its records by writing their next revision, and afterwards replaces only the revisions
 * that it has written itself. The older instance fails at its next save, and after its restart it
 * continues from what is stored then.
 *
 * <p>Invariant: a saved offset is reached by processing every event since the offset that the same
 * writer found when it took over the record.
 */
final class OffsetWriter implements QueryObserver {
  private final InstanceOffsets offsets;
  private final OffsetOwnership ownership;
  private final PerEntitySequencer writeSequencer = new PerEntitySequencer();
  private final UnemittedProgress progress = new UnemittedProgress();
  private final AtomicBoolean hasQuery = new AtomicBoolean();
  private volatile boolean hasQueryEmitted;
  private volatile boolean hasEntityQuery;

  /**
   * Whether the provider was given an offset and has asked for another one. Its query then begins
   * there, as with Akka's offset stores, but only a processed element may move the stored
   * positions.
   */
  private volatile boolean ignoresOffset;

  /** Whether the provider has started a query that this writer cannot track. */
  private volatile boolean isMixed;

  /** The records that this writer has taken over, as it has last written them. */
  private final Map<ProjectionRecordId, StoredProjection> ownedRecords = new ConcurrentHashMap<>();

  /**
   * The progress that a journal migration has carried over for this projection, or an empty record.
   */
  private volatile ProjectionRecord migratedProgress = ProjectionRecord.NEW;

  /** The stored offset that the source provider receives. */
  private volatile Optional<Object> providerOffset = Optional.empty();

  /** The journal query that feeds the projection, or null until such a query has started. */
  private volatile @Nullable Query query;

  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  OffsetWriter(InstanceOffsets offsets, OffsetOwnership ownership) {
    this.offsets = offsets;
    this.ownership = ownership;
  }

  /** Takes over the instance's record and reads its offset. Returns whether it is paused. */
  CompletionStage<Boolean> open() {
    return offsets
        .read(new ProjectionRecordId.Migrated(offsets.id.name()))
        .thenCompose(
            migrationRecord -> {
              migratedProgress = requireNotRetired(migrationRecord);
              return offsets.store.call(store -> store.register(List.of(offsets.id)));
            })
        .thenCompose(listed -> takeOver(offsets.id, "", this::initializeRecord))
        .thenCompose(offsets::readOffsetForProvider)
        .thenApply(
            offset -> {
              providerOffset = offset.filter(this::mayPassToProvider);
              return instanceRecord().isPaused();
            });
  }

  /** Fences the previous writer of a record, and returns the record with a change applied. */
  private CompletionStage<ProjectionRecord> takeOver(
      ProjectionRecordId id, String slices, UnaryOperator<ProjectionRecord> change) {
    return ownership
        .takeOver(
            id,
            slices,
            old -> {
              requireOpen();
              return change.apply(requireNotRetired(old));
            })
        .thenApply(
            stored -> {
              ownedRecords.put(id, stored);
              return stored.record();
            });
  }

  /**
   * Returns the instance's record as it is written at a start. A new instance adopts the offset
   * that a journal migration has carried over, and the provider's topic partition is stored if it
   * is known.
   */
  private ProjectionRecord initializeRecord(ProjectionRecord old) {
    ProjectionRecord record = old;
    if (old.phase() == Phase.NEW && !migratedProgress.offset().isEmpty()) {
      record = old.withProgress(Phase.SAVED, List.of(), migratedProgress.offset());
    }
    ProjectionSource source = offsets.providerSource();
    return source.equals(ProjectionSource.UNKNOWN) ? record : record.withSource(source);
  }

  private ProjectionRecord requireNotRetired(ProjectionRecord record) {
    if (record.phase() == Phase.RETIRED) {
      throw new JournalException(
          ErrorCode.INVALID_CONFIG,
          offsets.id.describe()
              + " was retired, so it handles nothing. Stop it, or give it a new name");
    }
    return record;
  }

  /**
   * Returns whether a stored offset may be passed to the source provider. An offset that might not
   * suit the provider's next query is withheld. Nothing is lost by that, because {@link
   * #determineStartOffset} gives the query its stored positions in any case.
   */
  private boolean mayPassToProvider(Object offset) {
    if (!(instanceRecord().source() instanceof Query previousQuery)) {
      return true;
    }
    if (migratedProgress.source() instanceof Query migratedQuery
        && !migratedQuery.journal().equals(previousQuery.journal())) {
      return false;
    }
    return offset instanceof JournalOffset;
  }

  /** Returns the offset for the source provider, once {@link #open} has completed. */
  Optional<Object> providerOffset() {
    return providerOffset;
  }

  /**
   * Prevents this writer from taking over further records, so that a stream that has ended cannot
   * fence its successor.
   */
  void close() {
    closed.complete(null);
  }

  @Override
  public String projectionName() {
    return offsets.id.name();
  }

  @Override
  public boolean attach() {
    boolean hasOwnOffsets =
        instanceRecord().phase() == Phase.SAVED && !instanceRecord().offset().isEmpty();
    if (hasOwnOffsets || hasQuery.getAndSet(true)) {
      isMixed = true;
      return false;
    }
    return true;
  }

  @Override
  public void noteEntityQuery() {
    hasEntityQuery = true;
  }

  /**
   * Rejects an element unless its offset says how far the projection has come. A provider that
   * reads the journal must have the tracked query as its only source, and must pass on that query's
   * offsets.
   */
  void requireTrackedSource(Object offset) {
    boolean readsJournal =
        hasQuery.get() || hasEntityQuery || instanceRecord().source() instanceof Query;
    refuseProviderIf(
        isMixed || (offset instanceof JournalOffset ? !hasQueryEmitted : readsJournal));
  }

  private void refuseProviderIf(boolean breaksRule) {
    if (breaksRule) {
      throw new IllegalStateException(
          "%s could skip events, because its source provider has started a second query, runs its query separately, reads by persistence ID, or uses another kind of offset. Let the provider return one query by tag or by slices with that query's offsets, and nothing else. If the projection has processed nothing yet, or has changed its source, also give it a new name"
              .formatted(offsets.id.describe()));
    }
  }

  /** Registers the instance, stores where its query begins, and returns that offset. */
  @Override
  public CompletionStage<Offset> determineStartOffset(
      JournalStores journal,
      Query startingQuery,
      Offset requested,
      Function<Offset, CompletionStage<Offset>> resolve) {
    ignoresOffset = !providerOffset.map(requested::equals).orElse(true);
    var start = new QueryStart(offsets, migratedProgress, requested, providerOffset, resolve);
    var reader = new JournalRegistration(journal, offsets.id.name(), startingQuery, closed);
    return runInOrder(
        () -> {
          validateQuery(startingQuery);
          return requireJournalOpen(journal, startingQuery)
              .thenCompose(done -> reader.register(instanceRecord().source().equals(startingQuery)))
              .thenCompose(done -> storeStartPositions(startingQuery, start))
              .thenCompose(
                  records -> {
                    query = startingQuery;
                    reader.followSavedOffsets(this::trackingRecords);
                    offsets.markQueryStarted();
                    return ignoresOffset
                        ? resolve.apply(requested)
                        : completedFuture(offsets.offsetAtPositionsOf(records, startingQuery));
                  });
        });
  }

  /**
   * Rejects a query whose slices cover only part of a partition, or that selects other events than
   * the query whose offset is stored.
   */
  private void validateQuery(Query startingQuery) {
    if (startingQuery.splitsPartition()) {
      throw new IllegalArgumentException(
          "%s cannot read the slices %s to %s, because its offsets are stored for whole partitions, and %s has %s. Use sliceRanges with at most that many ranges"
              .formatted(
                  offsets.id.describe(),
                  startingQuery.minSlice(),
                  startingQuery.maxSlice(),
                  startingQuery.journal().topic(),
                  startingQuery.journal().partitions()));
    }
    if (providerOffset.orElse(null) instanceof JournalOffset
        && instanceRecord().source() instanceof Query previousQuery
        && !previousQuery.selectsSameAs(startingQuery)) {
      throw new IllegalArgumentException(
          "%s has an offset for %s, so it would skip some of %s. Give the projection a new name"
              .formatted(
                  offsets.id.describe(), previousQuery.describe(), startingQuery.describe()));
    }
  }

  /**
   * Fails while a journal migration has closed the journal. A projection that started then would
   * process the copied events, although the migration is about to carry its offset over.
   */
  private CompletionStage<?> requireJournalOpen(JournalStores journal, Query startingQuery) {
    var recovery =
        new JournalCommand.Recover(
            StreamId.Kind.STATE.of(ProjectionStore.PERSISTENCE_ID_PREFIX).key());
    return journal.call(
        it -> it.partitions().runCommand(startingQuery.partitions().get(0), recovery));
  }

  /**
   * Stores where the query begins in each partition, and returns the records with those positions.
   */
  private CompletionStage<List<ProjectionRecord>> storeStartPositions(
      Query startingQuery, QueryStart start) {
    // List all partitions, so that the lag also counts instances that never start.
    CompletionStage<?> takenOver =
        offsets.store.call(store -> store.register(offsets.idsOf(startingQuery.inAllSlices())));
    List<ProjectionRecordId.Slices> ids = offsets.idsOf(startingQuery);
    String slices = startingQuery.minSlice() + "-" + startingQuery.maxSlice();
    // If two conflicting instances start together, this order lets one of them win everywhere.
    for (ProjectionRecordId id : ids) {
      takenOver =
          takenOver.thenCompose(
              done -> takeOver(id, slices, record -> withOffsetOfInstance(record, startingQuery)));
    }
    ProjectionRecord instance =
        instanceRecord()
            .withSource(startingQuery)
            .withProgress(Phase.STARTED, List.of(), List.of());
    return takenOver
        // The start of a provider's arbitrary first query must not bind its corrected successor.
        .thenRun(() -> refuseProviderIf(isMixed))
        .thenCompose(
            done ->
                Stages.traverse(
                    ids,
                    id ->
                        start
                            .withStartPositions(requireOwned(id).record(), id.query())
                            .thenCompose(record -> write(id, record))))
        .thenCompose(records -> write(offsets.id, instance).thenApply(written -> records));
  }

  /**
   * Applies an offset that an operator has stored before this journal's query was known. It never
   * replaces progress, and never reaches slices that the instance has gained.
   */
  private ProjectionRecord withOffsetOfInstance(ProjectionRecord record, Query startingQuery) {
    ProjectionRecord instance = instanceRecord();
    boolean hasOffset = instance.phase() == Phase.RESET || !instance.offset().isEmpty();
    boolean wasKnown =
        instance.source() instanceof Query previous
            && previous.journal().equals(startingQuery.journal());
    return hasOffset && !wasKnown && record.phase() == Phase.NEW
        ? record.withProgress(Phase.RESET, List.of(), instance.offset())
        : record;
  }

  @Override
  public <T> Flow<ObservedElement<T>, T, ?> observeElements() {
    SharedKillSwitch queryEnd = KillSwitches.shared("query");
    return Flow.fromGraph(queryEnd.<ObservedElement<T>>flow())
        .mapConcat(observed -> observe(observed, queryEnd));
  }

  private <T> List<T> observe(ObservedElement<T> observed, SharedKillSwitch queryEnd) {
    T element = observed.element();
    if (element != null) {
      hasQueryEmitted = true;
      progress.recordEmitted(observed.offset());
      return List.of(element);
    }
    if ((hasQueryEmitted || !ignoresOffset) && progress.recordAdvanced(observed.offset())) {
      saveUnemittedProgress()
          .exceptionally(
              failure -> {
                queryEnd.abort(FailureCauses.unwrap(failure));
                return null;
              });
    }
    return List.of();
  }

  /** Returns whether the query has emitted an element whose offset is expected, but not saved. */
  boolean awaitsOffset() {
    return progress.hasUnprocessedElement() && instanceRecord().source() instanceof Query;
  }

  /**
   * Saves the offset that the query has reached without emitting an element, unless it has emitted
   * an element since.
   */
  private CompletionStage<Void> saveUnemittedProgress() {
    return runInOrder(
        () ->
            progress
                .takeOffsetToSave()
                .map(offset -> savePositions(offset, /* isAfterElement= */ false))
                .orElseGet(() -> completedFuture(null)));
  }

  /** Saves the offset of an element that the projection has processed. */
  CompletionStage<Void> save(Object offset) {
    return runInOrder(
            () -> {
              if (offset instanceof JournalOffset processed) {
                return savePositions(
                    progress.recordProcessed(processed), /* isAfterElement= */ true);
              }
              return saveSerialized(offset);
            })
        .thenRun(() -> providerOffset = Optional.of(offset));
  }

  /**
   * Splits a journal offset into its partition positions, and saves them in this writer's records.
   *
   * @param isAfterElement whether the handler has processed an element, as opposed to the query
   *     advancing without one
   */
  private CompletionStage<Void> savePositions(Offset offset, boolean isAfterElement) {
    List<Position> reached = offsets.codec.positionsOf(offset, requireStartedQuery());
    return Stages.traverse(
            trackingRecords(), record -> advanceRecord(record, reached, isAfterElement))
        .thenApply(written -> null);
  }

  /**
   * Saves the reached positions of the partitions that one record tracks, if any of them has
   * changed.
   *
   * @param isAfterElement whether the handler has processed an element, as opposed to the query
   *     advancing without one
   */
  private CompletionStage<ProjectionRecord> advanceRecord(
      StoredProjection stored, List<Position> reached, boolean isAfterElement) {
    ProjectionRecord old = stored.record();
    List<Position> positions =
        reached.stream().filter(it -> old.positionIn(it.partition()).isPresent()).toList();
    if (positions.stream().allMatch(it -> hasPosition(old, it))) {
      return completedFuture(old);
    }
    // As in Akka's stores, a projection has no offset until its first element is saved.
    Phase phase = isAfterElement ? Phase.SAVED : old.phase();
    return write(stored.id(), old.withProgress(phase, positions, List.of()));
  }

  private static boolean hasPosition(ProjectionRecord record, Position position) {
    Position stored = record.positionIn(position.partition()).orElseThrow();
    return stored.next().offset() == position.next().offset()
        && stored.emitted() == position.emitted();
  }

  /** Saves an offset in Akka's text form, for a source other than the replicated journal. */
  private CompletionStage<Void> saveSerialized(Object offset) {
    ProjectionRecord record =
        instanceRecord()
            .withSource(offsets.providerSource())
            .withProgress(
                Phase.SAVED,
                List.of(),
                offsets.serializer.serialize(offset, instanceRecord().offset()));
    return write(offsets.id, record).thenApply(written -> null);
  }

  /**
   * Replaces a record that this writer has taken over, unless it is unchanged. The stage fails if
   * another instance has taken the record over since.
   */
  private CompletionStage<ProjectionRecord> write(ProjectionRecordId id, ProjectionRecord record) {
    StoredProjection old = requireOwned(id);
    if (old.record().equals(record)) {
      return completedFuture(record);
    }
    return offsets
        .store
        .call(store -> store.replace(old, record))
        .handle(
            (written, failure) -> {
              if (failure != null) {
                throw new CompletionException(
                    ProjectionStore.isConflict(failure)
                        ? takenOverException()
                        : FailureCauses.unwrap(failure));
              }
              ownedRecords.put(id, written);
              return record;
            });
  }

  private JournalException takenOverException() {
    return new JournalException(
        ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
        "%s has not saved its offset, because another instance has taken it over. It restarts from the stored offset. This can happen during a failover; otherwise, check that no two instances have the same ID or overlapping slices"
            .formatted(offsets.id.describe()));
  }

  private void requireOpen() {
    if (closed.isDone()) {
      throw new IllegalStateException(offsets.id.describe() + " was stopped while it was starting");
    }
  }

  private Query requireStartedQuery() {
    Query current = query;
    if (current == null) {
      throw new IllegalStateException("positions are saved only after the query has started");
    }
    return current;
  }

  /** Returns the last written revision of a record that this writer has taken over. */
  private StoredProjection requireOwned(ProjectionRecordId id) {
    StoredProjection stored = ownedRecords.get(id);
    if (stored == null) {
      throw new IllegalStateException(id + " must be taken over before it is used");
    }
    return stored;
  }

  /** Returns the records that hold this writer's positions in the query. */
  private List<StoredProjection> trackingRecords() {
    return ownedRecords.values().stream().filter(it -> it.trackedQuery().isPresent()).toList();
  }

  private ProjectionRecord instanceRecord() {
    return requireOwned(offsets.id).record();
  }

  private <T> CompletionStage<T> runInOrder(Supplier<CompletionStage<T>> operation) {
    return writeSequencer.run(offsets.id.name(), operation);
  }
}
