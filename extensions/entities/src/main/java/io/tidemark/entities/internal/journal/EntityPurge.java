package io.tidemark.entities.internal.journal;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.StreamId.Kind;
import io.tidemark.internal.entityjournal.store.EventStore;
import io.tidemark.internal.entityjournal.store.StateStore;
import io.tidemark.internal.stream.StreamHead;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Erases an entity in a cluster that may have several journals. An entity's snapshot store can name
 * another journal than its events, so a purge has to look at all journals. But two journals can
 * also use the same persistence ID for different entities, such as those of two tenants.
 *
 * <p>Invariant: a purge erases nothing in another journal but the entity's own snapshots. If it
 * finds anything else with the ID there, it fails before it has erased anything.
 */
public record EntityPurge(String persistenceId) {
  /** The last record of each kind of data that one journal has for the persistence ID. */
  private record Contents(JournalPartitions journal, Map<Kind, StreamHead> heads) {
    Set<Kind> kinds() {
      return heads.keySet();
    }

    long sequenceNrOf(Kind kind) {
      return heads.getOrDefault(kind, StreamHead.NONE).sequenceNr();
    }

    /** A snapshot with the sequence number 0 is that of an actor without any events. */
    boolean hasOnlySnapshotsOf(Contents entity) {
      long sequenceNr = sequenceNrOf(Kind.SNAPSHOTS);
      return heads.size() == 1 && sequenceNr > 0 && sequenceNr <= entity.sequenceNrOf(Kind.EVENTS);
    }
  }

  /**
   * Erases the entity that the given journal stores.
   *
   * @param otherJournals lists the journals to search. It is called after a first request, which
   *     waits until the node has the metadata
   */
  public CompletionStage<?> run(
      JournalPartitions journal, Supplier<Stream<? extends JournalPartitions>> otherJournals) {
    return readContents(journal)
        .thenCompose(
            own ->
                Stages.traverse(otherJournals.get().toList(), this::readContents)
                    .thenCompose(others -> eraseSnapshotsElsewhere(own, others)))
        // The events go last, because a repeated purge needs them to recognize the snapshots.
        .thenCompose(done -> erase(journal));
  }

  private CompletionStage<Contents> readContents(JournalPartitions journal) {
    int partition = journal.journal().partitionOf(Kind.EVENTS.of(persistenceId));
    List<Kind> kinds = List.of(Kind.values());
    return Stages.traverse(kinds, it -> journal.readHead(partition, it.of(persistenceId).key()))
        .thenApply(
            heads -> {
              Map<Kind, StreamHead> stored = new EnumMap<>(Kind.class);
              kinds.forEach(kind -> stored.put(kind, heads.get(kinds.indexOf(kind))));
              stored.values().removeIf(head -> head.offset() < 0);
              return new Contents(journal, stored);
            });
  }

  private CompletionStage<?> eraseSnapshotsElsewhere(Contents own, List<Contents> others) {
    List<Contents> found = others.stream().filter(it -> !it.kinds().isEmpty()).toList();
    // An entity has one snapshot store.
    boolean hasSnapshots = own.kinds().contains(Kind.SNAPSHOTS);
    for (Contents other : found) {
      if (hasSnapshots || found.size() > 1 || !other.hasOnlySnapshotsOf(own)) {
        throw new JournalException(
            ErrorCode.INVALID_REQUEST,
            ("Entity %s: the journal %s has %s with the same ID, which may belong to a different"
                    + " entity. Nothing was erased. For each journal in which you want to erase the"
                    + " ID, purge with ReplicatedJournal.get(system, pluginId).withoutOtherJournals()")
                .formatted(persistenceId, other.journal().journal().topic(), other.kinds()));
      }
    }
    return Stages.traverse(found, it -> erase(it.journal()));
  }

  private CompletionStage<Void> erase(JournalPartitions journal) {
    return new StateStore(journal)
        .get(persistenceId)
        .thenApply(state -> state.map(JournalRecord.State::tag).orElse(""))
        .thenCompose(tag -> new EventStore(journal).purge(persistenceId, tag));
  }
}
