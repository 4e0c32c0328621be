package io.tidemark.internal.entityjournal.projection;

import com.fasterxml.jackson.annotation.JsonFormat;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.MigrationJournalPartitions;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Position;
import io.tidemark.internal.entityjournal.store.StateStore;
import io.tidemark.internal.protocol.codec.CborCodec;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps the records of Akka Projections as durable states in a replicated journal. This class is
 * thread-safe.
 *
 * <p>An application stores all its offsets in its default journal, whichever journal or topic a
 * projection reads, because an offset must be read before the projection's source is known. One
 * further durable state, the directory, lists the IDs of all records, so that they can be found
 * without scanning the journal.
 *
 * <p>Invariant: each write names the revision that it replaces. An instance of a projection takes
 * over a record by writing it, after which all writes of its predecessor fail.
 */
public final class ProjectionStore {
  public static final String ENTITY_TYPE = "tidemark-projection";
  public static final String RESIZED_SETTING = "tidemark.resized-projections";

  /** The start of the persistence IDs of all durable states that this class writes. */
  public static final String PERSISTENCE_ID_PREFIX = ENTITY_TYPE + "|";

  private static final String DIRECTORY_ID = PERSISTENCE_ID_PREFIX + "directory";
  private static final int MAX_RECORDS = 10_000;

  /**
   * How often a conflicting write is attempted. The limit can be high, because each conflict means
   * that another writer has succeeded.
   */
  private static final int MAX_ATTEMPTS = 100;

  /** The ID of Akka's serializer for byte arrays. */
  private static final int BYTES_SERIALIZER_ID = 4;

  private static final ProjectionRecord RETIRED =
      ProjectionRecord.NEW.withProgress(ProjectionRecord.Phase.RETIRED, List.of(), List.of());

  /** Leaves out the field names of the types that the directory or a record repeats many times. */
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  private interface AsArray {}

  private static final Map<Class<?>, Class<?>> ARRAYS =
      Stream.of(Position.class, LogPosition.class, JournalTopic.class, IndexKey.class)
          .collect(Collectors.toMap(type -> type, type -> AsArray.class));
  private static final CborCodec<ProjectionRecord> RECORDS =
      new CborCodec<>("projection", ProjectionRecord.class, ARRAYS);
  private static final CborCodec<ProjectionRecordId[]> DIRECTORY =
      new CborCodec<>("projection directory", ProjectionRecordId[].class, ARRAYS);

  private final StateStore states;

  /** Keeps the instances that start together on this node from competing for the directory. */
  private final PerEntitySequencer directoryChanges = new PerEntitySequencer();

  public ProjectionStore(JournalPartitions journal) {
    // A migration closes the journal to entities, but it may still hold the offsets of projections
    // that read the new journal or a topic.
    this.states = new StateStore(new MigrationJournalPartitions(journal));
  }

  /** Reads the records of all projections. */
  public CompletionStage<List<StoredProjection>> list() {
    return readDirectory().thenCompose(ids -> Stages.traverse(ids, this::read));
  }

  /**
   * Reads a projection's stored progress. If nothing is stored, the result has the phase {@code
   * NEW}.
   */
  public CompletionStage<StoredProjection> read(ProjectionRecordId id) {
    return states
        .get(persistenceIdOf(id))
        .thenApply(
            state ->
                new StoredProjection(
                    id,
                    revisionOf(state),
                    bytesOf(state).map(RECORDS::decode).orElseGet(() -> newRecord(id))));
  }

  private static ProjectionRecord newRecord(ProjectionRecordId id) {
    if (id instanceof ProjectionRecordId.Slices slices) {
      return ProjectionRecord.NEW.withSource(slices.query());
    }
    return ProjectionRecord.NEW;
  }

  /**
   * Replaces a record, unless another writer has changed it since {@code current} was read. In that
   * case, the stage fails with an exception for which {@link #isConflict} is true.
   */
  public CompletionStage<StoredProjection> replace(
      StoredProjection current, ProjectionRecord record) {
    long revision = current.revision() + 1;
    return put(persistenceIdOf(current.id()), revision, RECORDS.encode(record))
        .thenApply(done -> new StoredProjection(current.id(), revision, record));
  }

  /**
   * Applies a change to the newest revision of a record. It writes even if the content stays the
   * same, so that further writes of the projection instance that last wrote the record fail.
   *
   * @param change computes the new content, and is called again after each conflict
   */
  public CompletionStage<StoredProjection> takeOver(
      ProjectionRecordId id, UnaryOperator<ProjectionRecord> change) {
    return retryOnConflict(
        MAX_ATTEMPTS,
        () -> read(id).thenCompose(current -> replace(current, change.apply(current.record()))));
  }

  /** Adds records to the directory. Call it before writing them for the first time. */
  public CompletionStage<Void> register(Collection<? extends ProjectionRecordId> ids) {
    return updateDirectory(directory -> directory.addAll(ids));
  }

  /**
   * Marks a projection's name and all its records as retired, which also deposes its running
   * instances. Returns whether the directory has listed the projection.
   */
  public CompletionStage<Boolean> retire(String name) {
    return readDirectory()
        .thenApply(ids -> ids.stream().filter(id -> id.name().equals(name)).toList())
        .thenCompose(
            ids -> {
              if (ids.isEmpty()) {
                return CompletableFuture.completedFuture(false);
              }
              // The directory changes last, so that a repeated call still finds the records.
              return takeOver(new ProjectionRecordId.Migrated(name), old -> RETIRED)
                  .thenCompose(marked -> Stages.traverse(ids, id -> takeOver(id, old -> RETIRED)))
                  .thenCompose(done -> updateDirectory(directory -> ids.forEach(directory::remove)))
                  .thenApply(done -> true);
            });
  }

  /** Returns whether a write has failed because another writer has replaced the revision. */
  public static boolean isConflict(Throwable failure) {
    return FailureCauses.unwrap(failure) instanceof JournalException rejection
        && rejection.error() == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
  }

  private CompletionStage<List<ProjectionRecordId>> readDirectory() {
    return states.get(DIRECTORY_ID).thenApply(ProjectionStore::decodeDirectory);
  }

  /**
   * Reads the directory, applies a change to its set of IDs and writes it back, starting over after
   * a conflict.
   */
  private CompletionStage<Void> updateDirectory(Consumer<Set<ProjectionRecordId>> change) {
    return directoryChanges.run(
        DIRECTORY_ID,
        () ->
            retryOnConflict(
                MAX_ATTEMPTS,
                () ->
                    states
                        .get(DIRECTORY_ID)
                        .thenCompose(current -> writeDirectory(current, change))));
  }

  /**
   * Applies a change to the given revision of the directory, and writes the result if it differs.
   */
  private CompletionStage<Void> writeDirectory(
      Optional<State> current, Consumer<Set<ProjectionRecordId>> change) {
    List<ProjectionRecordId> oldIds = decodeDirectory(current);
    Set<ProjectionRecordId> newIds = new LinkedHashSet<>(oldIds);
    change.accept(newIds);
    if (List.copyOf(newIds).equals(oldIds)) {
      return CompletableFuture.completedFuture(null);
    }
    if (newIds.size() > MAX_RECORDS) {
      throw new JournalException(
          ErrorCode.INVALID_REQUEST,
          "No further projection can start, because the journal holds at most %s offsets. Remove unused projections with TidemarkProjection.remove"
              .formatted(MAX_RECORDS));
    }
    byte[] bytes = DIRECTORY.encode(newIds.toArray(ProjectionRecordId[]::new));
    return put(DIRECTORY_ID, revisionOf(current) + 1, bytes);
  }

  private CompletionStage<Void> put(String persistenceId, long revision, byte[] bytes) {
    // The tag keeps these states out of a query for the application's untagged states. Nothing
    // reads their timestamp.
    return states.put(
        persistenceId,
        revision,
        0,
        PERSISTENCE_ID_PREFIX,
        new SerializedPayload(BYTES_SERIALIZER_ID, "", ByteBuffer.wrap(bytes)));
  }

  /** Runs a write, and repeats it while it conflicts with another writer and attempts remain. */
  private static <T> CompletionStage<T> retryOnConflict(
      int attemptsLeft, Supplier<CompletionStage<T>> write) {
    return write
        .get()
        .exceptionallyCompose(
            failure ->
                attemptsLeft > 1 && isConflict(failure)
                    ? retryOnConflict(attemptsLeft - 1, write)
                    : CompletableFuture.failedFuture(failure));
  }

  private static List<ProjectionRecordId> decodeDirectory(Optional<State> directory) {
    return bytesOf(directory).map(bytes -> List.of(DIRECTORY.decode(bytes))).orElse(List.of());
  }

  private static Optional<byte[]> bytesOf(Optional<State> state) {
    return state
        .flatMap(State::value)
        .map(
            payload -> {
              byte[] bytes = new byte[payload.bytes().remaining()];
              payload.bytes().duplicate().get(bytes);
              return bytes;
            });
  }

  private static String persistenceIdOf(ProjectionRecordId id) {
    return PERSISTENCE_ID_PREFIX + id.path();
  }

  private static long revisionOf(Optional<State> state) {
    return state.map(State::revision).orElse(0L);
  }
}
