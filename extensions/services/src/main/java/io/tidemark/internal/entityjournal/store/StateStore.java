package io.tidemark.internal.entityjournal.store;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.stream.StreamHead;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads, writes and deletes the state of Akka's {@code DurableStateBehavior} entities in the
 * replicated journal. This class is thread-safe.
 *
 * <p>An update succeeds only if its revision is exactly one above the stored revision, which
 * detects a second writer. A deletion is stored as a revision without a value, so revisions
 * continue to increase after it.
 */
public final class StateStore {
  private final JournalPartitions partitions;

  /**
   * Orders each entity's operations, because Akka sends the next change without waiting for a
   * deletion to complete.
   */
  private final PerEntitySequencer sequencer = new PerEntitySequencer();

  public StateStore(JournalPartitions partitions) {
    this.partitions = partitions;
  }

  /** Reads the latest revision, or empty if the entity has never had a state or was purged. */
  public CompletionStage<Optional<State>> get(String persistenceId) {
    return sequencer.run(persistenceId, () -> read(stream(persistenceId)));
  }

  /**
   * Reads the latest revision for a recovering entity. Unlike {@link #get}, it guarantees that an
   * update that failed earlier is either included in the result or never stored.
   */
  public CompletionStage<Optional<State>> recover(String persistenceId) {
    EntityStream stream = stream(persistenceId);
    return sequencer.run(
        persistenceId,
        () ->
            stream.runFromHead(
                stream.recover().thenApply(JournalCommand.Result::head),
                head -> read(stream, head)));
  }

  /**
   * Stores a state if its revision is exactly one above the stored revision, and fails otherwise.
   */
  public CompletionStage<Void> put(
      String persistenceId, long revision, long timestamp, String tag, SerializedPayload value) {
    State state = new State(partitions.brokerId(), revision, timestamp, tag, Optional.of(value));
    return replace(persistenceId, revision - 1, state);
  }

  /**
   * Stores a state if the stored revision is {@code expectedRevision}, which is 0 for a new entity.
   * The new revision must be higher, but need not be the next one.
   */
  public CompletionStage<Void> replace(String persistenceId, long expectedRevision, State state) {
    return sequencer.run(
        persistenceId, () -> write(stream(persistenceId), expectedRevision, state));
  }

  /**
   * Stores a deletion with the tag of the deleted state, so that queries by that tag report it.
   *
   * @param revision the deletion's revision, or 0 to use the one after the stored revision
   */
  public CompletionStage<Void> delete(String persistenceId, long revision, long timestamp) {
    EntityStream stream = stream(persistenceId);
    return sequencer.run(
        persistenceId,
        () ->
            read(stream)
                .thenCompose(
                    stored -> {
                      if (revision == 0 && stored.isEmpty()) {
                        return CompletableFuture.completedFuture(null);
                      }
                      long deletionRevision =
                          revision > 0 ? revision : stored.map(State::revision).orElse(0L) + 1;
                      String tag = stored.map(State::tag).orElse("");
                      return write(
                          stream,
                          deletionRevision - 1,
                          new State(
                              partitions.brokerId(),
                              deletionRevision,
                              timestamp,
                              tag,
                              Optional.empty()));
                    }));
  }

  private static CompletionStage<Optional<State>> read(EntityStream stream) {
    return stream.runFromHead(head -> read(stream, head));
  }

  /**
   * Reads the newest complete state, going backwards from the given last record. It skips the parts
   * of a large state whose write has not finished.
   */
  private static CompletionStage<Optional<State>> read(EntityStream stream, StreamHead head) {
    JournalRecord[] lastRead = {null};
    return stream
        .readBackwards(
            EntityStream.recordByRecord(head, /* minSequenceNr= */ 1),
            record -> {
              lastRead[0] = JournalRecord.decode(record.requireValue());
              return lastRead[0] instanceof JournalRecord.LargeValuePart;
            })
        .thenCompose(
            done -> {
              if (lastRead[0] instanceof JournalRecord.LargeValueCommit commit) {
                return LargeValueStore.load(stream, commit).thenApply(JournalRecord::decode);
              }
              return CompletableFuture.completedFuture(lastRead[0]);
            })
        .thenApply(it -> Optional.ofNullable((State) it));
  }

  private static CompletionStage<Void> write(
      EntityStream stream, long expectedRevision, State state) {
    if (state.revision() <= Math.max(0, expectedRevision)) {
      throw stream.newException(
          ErrorCode.INVALID_REQUEST,
          "revisions begin at 1 and rise, but this is " + state.revision());
    }
    Entry entry = LargeValueStore.encodeEntry(stream, state.revision(), Entry.KEEP_NONE, state);
    return LargeValueStore.appendAfter(stream, expectedRevision, List.of(entry))
        .thenApply(head -> null);
  }

  private EntityStream stream(String persistenceId) {
    return new EntityStream(partitions, StreamId.Kind.STATE.of(persistenceId));
  }
}
