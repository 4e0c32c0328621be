package io.tidemark.internal.entityjournal.store;

import io.tidemark.internal.entityjournal.EntityHeads;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.stream.StreamHead;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Tracks the sequence numbers of one instance of an event-sourced actor, from its recovery until it
 * stops.
 *
 * <p>Each append tells the leader which sequence number the journal should currently have, so that
 * a second writer is detected. That is not always the actor's previous sequence number: Akka also
 * counts rejected writes, and a snapshot can be ahead of the stored events. This class remembers
 * both the actor's and the journal's sequence number, so that such a gap is not mistaken for a
 * conflict (J2).
 *
 * <p>Start an operation only after the previous one has completed.
 */
public final class EntityIncarnation {
  private final String persistenceId;

  /** The actor's last sequence number, which can be ahead of the highest one in the journal. */
  private long actorSequenceNr;

  /** The highest sequence number that the journal is expected to have. */
  private long storedSequenceNr;

  private volatile long asOfOffset = JournalCommand.ANY;

  public EntityIncarnation(String persistenceId) {
    this.persistenceId = persistenceId;
  }

  public String persistenceId() {
    return persistenceId;
  }

  /**
   * Returns the log offset as of which the actor's state is current. A purge (erasure) of the
   * entity at or above that offset makes the state stale. Any thread may call this.
   */
  public long asOfOffset() {
    return asOfOffset;
  }

  /**
   * Looks up where the entity's stored events end. A write that has failed before this call is
   * either included or never stored.
   *
   * @param snapshotSequenceNr the sequence number of the snapshot that the actor has loaded, or 0
   *     for none
   * @param knownHeads the result of the lookup, if this recovery has already made it after all of
   *     this node's writes of the entity
   */
  public CompletionStage<StreamHead> recover(
      EventStore store, long snapshotSequenceNr, Optional<EntityHeads> knownHeads) {
    EntityStream events = store.stream(persistenceId, asOfOffset);
    return knownHeads
        .<CompletionStage<JournalCommand.Result>>map(
            heads ->
                CompletableFuture.completedFuture(heads.toRecoveryResult(StreamId.Kind.EVENTS)))
        .orElseGet(events::recover)
        .thenCompose(
            recovered -> {
              storedSequenceNr = recovered.head().sequenceNr();
              actorSequenceNr = Math.max(storedSequenceNr, snapshotSequenceNr);
              asOfOffset = recovered.position();
              if (storedSequenceNr == 0 && snapshotSequenceNr > 0) {
                return useSnapshotOffset(events.partitions()).thenApply(done -> recovered.head());
              }
              return CompletableFuture.completedFuture(recovered.head());
            });
  }

  /**
   * Sets {@link #asOfOffset()} to the offset of the entity's last snapshot record, for an actor
   * that recovers from a snapshot without any stored events. If the snapshot is not in this
   * journal, its age is unknown. The offset is then 0, so that any purge of the entity invalidates
   * the actor's state.
   */
  private CompletionStage<Void> useSnapshotOffset(JournalPartitions partitions) {
    return new EntityStream(partitions, StreamId.Kind.SNAPSHOTS.of(persistenceId))
        .readHead()
        .thenAccept(head -> asOfOffset = Math.max(0, head.offset()));
  }

  /**
   * Stores a batch of writes, to which Akka has given an inclusive range of sequence numbers.
   *
   * @param entries the writes of the batch that were not rejected; possibly none
   */
  public CompletionStage<Void> write(
      EventStore store, long fromSequenceNr, long toSequenceNr, List<Entry> entries) {
    if (fromSequenceNr != actorSequenceNr + 1) {
      // The batch does not continue what this instance has seen, so no known gap applies to it.
      storedSequenceNr = fromSequenceNr - 1;
    }
    if (entries.isEmpty()) {
      actorSequenceNr = toSequenceNr;
      return CompletableFuture.completedFuture(null);
    }
    actorSequenceNr = fromSequenceNr - 1;
    // An actor without any state has nothing that a purge could have removed.
    EntityStream stream =
        store.stream(persistenceId, fromSequenceNr == 1 ? JournalCommand.ANY : asOfOffset);
    return LargeValueStore.appendAfter(stream, storedSequenceNr, entries)
        .thenAccept(
            head -> {
              storedSequenceNr = head.sequenceNr();
              actorSequenceNr = toSequenceNr;
              asOfOffset = head.offset();
            });
  }
}
