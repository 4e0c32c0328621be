package io.tidemark.projection.internal;

import akka.actor.typed.ActorSystem;
import akka.persistence.query.Offset;
import akka.persistence.query.TimestampOffset;
import akka.projection.BySlicesSourceProvider;
import akka.projection.ProjectionId;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.entities.JournalOffset;
import io.tidemark.entities.internal.projection.JournalOffsetCodec;
import io.tidemark.entities.internal.projection.ProjectionOffsets;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Phase;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Position;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.projection.ProjectionSource;
import io.tidemark.internal.entityjournal.projection.ProjectionSource.Query;
import io.tidemark.internal.entityjournal.projection.ProjectionStore;
import io.tidemark.internal.entityjournal.projection.Stages;
import io.tidemark.internal.entityjournal.projection.StoredProjection;
import io.tidemark.internal.readers.ReaderRequest;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Reads and replaces the stored offset and the pause flag of one {@code ProjectionId}. This class
 * is thread-safe.
 *
 * <p>Offsets are stored in {@link ProjectionRecord}s, which are durable states in the replicated
 * journal. Each {@code ProjectionId} has one record. The offset of a query is kept apart from it,
 * in one record for a tag, or in one record for each partition of a query by slices, so that the
 * number of instances can change. This class hides that difference from {@code
 * ProjectionManagement} and from a starting instance.
 *
 * <p>Every change through this class raises the record's revision, so the next save of the {@link
 * OffsetWriter} that has written the record before is rejected.
 */
final class InstanceOffsets {
  final ProjectionRecordId.Instance id;
  final ProjectionOffsets store;
  final JournalOffsetCodec codec;
  final OffsetSerializer serializer;
  private final ActorSystem<?> system;
  private final AnySourceProvider<?, ?> provider;
  private volatile boolean hasStartedQuery;

  InstanceOffsets(
      ActorSystem<?> system, ProjectionId projectionId, AnySourceProvider<?, ?> provider) {
    this.id = new ProjectionRecordId.Instance(projectionId.name(), projectionId.key());
    this.store = ProjectionOffsets.get(system);
    this.codec = new JournalOffsetCodec(system);
    this.serializer = new OffsetSerializer(system);
    this.system = system;
    this.provider = provider;
  }

  /**
   * Returns the topic partition that the source provider reads, or {@code UNKNOWN} for any other
   * provider. A query on the journal becomes known only when it starts.
   */
  ProjectionSource providerSource() {
    return provider
        .partition()
        .<ProjectionSource>map(it -> new ProjectionSource.Topic(it.topic(), it.partition()))
        .orElse(ProjectionSource.UNKNOWN);
  }

  CompletionStage<ProjectionRecord> read(ProjectionRecordId recordId) {
    return store.call(it -> it.read(recordId)).thenApply(StoredProjection::record);
  }

  /**
   * Adds the instance's own record to the journal's list of projections, and writes a changed
   * revision of it, which fences its previous writer.
   */
  CompletionStage<StoredProjection> takeOver(UnaryOperator<ProjectionRecord> change) {
    return store.call(it -> it.register(List.of(id)).thenCompose(done -> it.takeOver(id, change)));
  }

  /** Returns the IDs of the records that hold this projection's offset in a query. */
  List<ProjectionRecordId.Slices> idsOf(Query query) {
    List<Query> parts =
        query.isBySlices()
            ? query.partitions().stream().map(query::inPartition).toList()
            : List.of(query);
    return parts.stream().map(part -> new ProjectionRecordId.Slices(id.name(), part)).toList();
  }

  /** Returns the query that the instance had when it last started, with its present slices. */
  Optional<Query> queryOf(ProjectionRecord instance) {
    if (!(instance.source() instanceof Query query)) {
      return Optional.empty();
    }
    if (query.isBySlices() && provider.original() instanceof BySlicesSourceProvider slices) {
      return Optional.of(query.inSlices(slices.minSlice(), slices.maxSlice()));
    }
    return Optional.of(query);
  }

  /** Notes that the instance's record now names the query that this release runs. */
  void markQueryStarted() {
    hasStartedQuery = true;
  }

  /** Returns whether this release declares that the projection's number of instances changes. */
  boolean isResized() {
    return system
        .settings()
        .config()
        .getStringList(ProjectionStore.RESIZED_SETTING)
        .contains(id.name());
  }

  /** Returns the instance's stored offset, if it has one. */
  CompletionStage<Optional<Object>> readOffset(ProjectionRecord instance) {
    return readOffset(instance, queryOf(instance));
  }

  /**
   * Returns the stored offset to pass to the source provider. An application's own provider does
   * not say which slices it reads now, so its offset covers all slices, unless its last ones have
   * none.
   */
  CompletionStage<Optional<Object>> readOffsetForProvider(ProjectionRecord instance) {
    boolean knowsSlices = provider.original() instanceof BySlicesSourceProvider;
    return readOffset(instance)
        .thenCompose(
            own ->
                own.isEmpty() || knowsSlices
                    ? CompletableFuture.completedFuture(own)
                    : readOffset(instance, queryOf(instance).map(Query::inAllSlices)));
  }

  private CompletionStage<Optional<Object>> readOffset(
      ProjectionRecord instance, Optional<Query> query) {
    if (query.isEmpty()) {
      return CompletableFuture.completedFuture(serializer.deserialize(instance.offset()));
    }
    return Stages.traverse(idsOf(query.get()), this::read)
        .thenApply(records -> extractOffset(records, query.get()));
  }

  /**
   * Combines the partition positions in the records into one {@link JournalOffset} for the query.
   */
  Offset offsetAtPositionsOf(List<ProjectionRecord> records, Query query) {
    return codec.offsetOf(records.stream().flatMap(it -> it.positions().stream()).toList(), query);
  }

  /**
   * Returns the serialized offset that all records have, or else the offset at their partition
   * positions. The result is empty if no offset has been saved.
   */
  private Optional<Object> extractOffset(List<ProjectionRecord> records, Query query) {
    var serialized = records.get(0).offset();
    if (!serialized.isEmpty() && records.stream().allMatch(it -> it.offset().equals(serialized))) {
      return serializer.deserialize(serialized);
    }
    if (records.stream().noneMatch(it -> it.phase() == Phase.SAVED)) {
      return Optional.empty();
    }
    return Optional.of(offsetAtPositionsOf(records, query));
  }

  /** Replaces the offset, or clears it if the argument is empty. */
  CompletionStage<?> replaceOffset(Optional<Object> requested) {
    // Without a stored offset, a source provider may choose a later start than the beginning.
    Optional<Object> inQuery =
        requested.map(it -> it.equals(Offset.noOffset()) ? Offset.timestamp(Instant.EPOCH) : it);
    Optional<Object> elsewhere = requested.filter(it -> !it.equals(Offset.noOffset()));
    return read(id)
        .thenCompose(
            instance ->
                queryOf(instance)
                    .map(query -> replaceQueryOffset(query, inQuery))
                    .orElseGet(() -> replaceOwnOffset(instance, elsewhere)));
  }

  /**
   * Replaces an offset that is not kept by partition. That is refused if the instance may go on to
   * run a query in which the change would be ignored, or would reach other slices.
   */
  private CompletionStage<StoredProjection> replaceOwnOffset(
      ProjectionRecord instance, Optional<Object> offset) {
    boolean isNew = instance.phase() == Phase.NEW;
    Predicate<StoredProjection> conflicts =
        other ->
            other.id() instanceof ProjectionRecordId.Slices part
                && part.name().equals(id.name())
                && (isNew ? part.query().isBySlices() : other.record().phase() == Phase.SAVED);
    boolean awaitsSlices = isNew && provider.original() instanceof BySlicesSourceProvider;
    return store
        .list()
        .thenCompose(
            records -> {
              if (awaitsSlices || records.stream().anyMatch(conflicts)) {
                throw new IllegalArgumentException(
                    "%s keeps its offset, because it has not started to read its slices or its tag from the journal. Change the offset after it has started"
                        .formatted(id.describe()));
              }
              return takeOver(old -> withSerializedOffset(old, offset));
            });
  }

  /**
   * Replaces or clears the offset of an instance that queries the replicated journal. For a query
   * by slices, this changes the record of each of its partitions.
   */
  private CompletionStage<StoredProjection> replaceQueryOffset(
      Query query, Optional<Object> offset) {
    offset.ifPresent(this::requireSupportedOffset);
    // Check the whole range first, so that an offset of too few slices changes no partition.
    offsetUpdate(offset, query);
    // The instance may next start in another journal, so its own record keeps the offset too,
    // unless that consists of positions in the present journal.
    UnaryOperator<ProjectionRecord> instanceUpdate =
        offset.orElse(null) instanceof JournalOffset
            ? old -> old.withProgress(Phase.STARTED, List.of(), List.of())
            : old -> withSerializedOffset(old, offset);
    List<ProjectionRecordId.Slices> parts = idsOf(query);
    return Stages.traverse(parts, this::read)
        .thenAccept(records -> requireKnownSlices(query, records))
        .thenCompose(known -> Stages.traverse(parts, part -> replaceOffsetOfPart(part, offset)))
        .thenCompose(replaced -> takeOver(instanceUpdate));
  }

  /**
   * Refuses to change an offset if the instance may have other slices than at its last start. The
   * change would then miss some of its slices, or hit those of another instance.
   */
  private void requireKnownSlices(Query lastQuery, List<ProjectionRecord> records) {
    boolean mayDiffer = isResized() || records.stream().anyMatch(it -> it.owners().size() > 1);
    boolean areKnown = hasStartedQuery || provider.original() instanceof BySlicesSourceProvider;
    if (lastQuery.isBySlices() && mayDiffer && !areKnown) {
      throw new IllegalArgumentException(
          "%s keeps its offset, because the projection has been resized, and its source provider does not say which slices it reads now. Let the provider implement BySlicesSourceProvider, or change the offset while the instance runs"
              .formatted(id.describe()));
    }
  }

  private CompletionStage<?> replaceOffsetOfPart(
      ProjectionRecordId.Slices part, Optional<Object> offset) {
    return store
        .call(it -> it.takeOver(part, offsetUpdate(offset, part.query())))
        .thenCompose(replaced -> registerAnewIfCleared(part.query(), offset));
  }

  /**
   * Makes compaction and purges treat a rebuild as a new reader, which costs it the unread events
   * of purged entities. This must therefore follow the write that clears the offset, which may
   * fail. Any other offset may be meant to skip an event, and keeps the registration.
   */
  private CompletionStage<?> registerAnewIfCleared(Query query, Optional<Object> offset) {
    var rewind = new ReaderRequest.Rewind(query.readerId(id.name()));
    List<Integer> partitions = offset.isEmpty() ? query.partitions() : List.of();
    return Stages.traverse(partitions, it -> journalOf(query).updateReader(it, rewind));
  }

  private JournalPartitions journalOf(Query query) {
    return Services.of(Node.of(system)).journals().find(query.journal().topic()).orElseThrow();
  }

  /**
   * Rejects an offset from which the replicated journal's queries cannot start, before it
   * overwrites a valid offset.
   */
  private void requireSupportedOffset(Object offset) {
    boolean isTime = offset instanceof TimestampOffset time && time.seen().isEmpty();
    if (!isTime && !(offset instanceof JournalOffset)) {
      throw new IllegalArgumentException(
          "%s keeps its offset, because %s is an offset of another journal. Pass a JournalOffset, or a TimestampOffset without seen events"
              .formatted(id.describe(), offset));
    }
  }

  /**
   * Returns a function that stores the offset in a record: a {@link JournalOffset} as partition
   * positions, and any other offset in serialized form.
   *
   * @throws IllegalArgumentException if a {@code JournalOffset} does not cover all slices of the
   *     query
   */
  private UnaryOperator<ProjectionRecord> offsetUpdate(Optional<Object> offset, Query query) {
    if (offset.orElse(null) instanceof JournalOffset journalOffset) {
      List<Position> positions = codec.positionsOf(journalOffset, query);
      return old -> old.withSource(query).withProgress(Phase.SAVED, positions, List.of());
    }
    return old -> withSerializedOffset(old, offset);
  }

  /**
   * Returns the record with the offset in serialized form, or with its progress cleared if the
   * offset is empty.
   */
  private ProjectionRecord withSerializedOffset(ProjectionRecord old, Optional<Object> offset) {
    if (offset.isEmpty()) {
      return old.withProgress(Phase.RESET, List.of(), List.of());
    }
    // An offset of a persistence query may be meant for a query that has not revealed itself yet.
    Phase phase = offset.get() instanceof Offset ? Phase.RESET : Phase.SAVED;
    return old.withProgress(phase, List.of(), serializer.serialize(offset.get(), old.offset()));
  }
}
