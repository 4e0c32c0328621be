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
  private long last;

  private long stored;
  private volatile long since = JournalCommand.ANY;

  public EntityIncarnation(String persistenceId) {
    this.persistenceId = persistenceId;
  }

  public String persistenceId() {
    return persistenceId;
  }

  /**
   * Returns the log offset as of which the actor's state is current. A purge at or above it makes
   * the state stale. Any thread may call this.
   */
  public long since() {
    return since;
  }

  /**
   * Looks up where the entity's stored events end. A write that has failed before this call is
   * either included or never stored.
   *
   * @param snapshot the sequence number that the actor already has; 0 for none
   * @param known the heads, if this recovery has already read them after all of this node's writes
   *     of the entity
   */
  public CompletionStage<StreamHead> recover(
      EventStore store, long snapshot, Optional<EntityHeads> known) {
    EntityStream events = store.stream(persistenceId, since);
    return known
        .<CompletionStage<JournalCommand.Result>>map(
            heads -> CompletableFuture.completedFuture(heads.recoveryOf(StreamId.Kind.EVENTS)))
        .orElseGet(events::recover)
        .thenCompose(
            recovered -> {
              stored = recovered.head().number();
              last = Math.max(stored, snapshot);
              since = recovered.position();
              return stored == 0 && snapshot > 0
                  ? checkSnapshot(events.streams()).thenApply(done -> recovered.head())
                  : CompletableFuture.completedFuture(recovered.head());
            });
  }

  /**
   * Handles a recovery from a snapshot without any stored events. If the snapshot is not in this
   * journal, its age is unknown, so any purge must invalidate it.
   */
  private CompletionStage<Void> checkSnapshot(JournalPartitions streams) {
    return new EntityStream(streams, StreamId.Kind.SNAPSHOTS.of(persistenceId))
        .head()
        .thenAccept(head -> since = Math.max(0, head.offset()));
  }

  /**
   * Stores a batch of writes, to which Akka has given an inclusive range of sequence numbers.
   *
   * @param entries the writes of the batch that were not rejected; possibly none
   */
  public CompletionStage<Void> write(EventStore store, long from, long to, List<Entry> entries) {
    stored = from == last + 1 ? stored : from - 1;
    if (entries.isEmpty()) {
      last = to;
      return CompletableFuture.completedFuture(null);
    }
    last = from - 1;
    // An actor without any state has nothing that a purge could have removed.
    EntityStream stream = store.stream(persistenceId, from == 1 ? JournalCommand.ANY : since);
    return LargeValueStore.appendAfter(stream, stored, entries)
        .thenAccept(
            head -> {
              stored = head.number();
              last = to;
              since = head.offset();
            });
  }
}
