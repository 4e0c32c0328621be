package io.tidemark.migration.internal.journal;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.persistence.query.Offset;
import akka.persistence.query.PersistenceQuery;
import akka.persistence.query.javadsl.CurrentEventsByTagQuery;
import akka.persistence.query.javadsl.ReadJournal;
import akka.stream.javadsl.Source;
import io.tidemark.internal.dispatch.ForeignStages;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Records which events carry which tags, for migrating a journal that is accessible only through
 * Akka's plugin API.
 *
 * <p>A replay does not return tags, so the copy would lose them. This index is built by running
 * {@code currentEventsByTag} for each tag that the user has named, and does not change afterwards.
 */
public final class EventTagIndex {
  /** The sequence numbers, by entity and tag. */
  private final Map<String, Map<String, BitSet>> numbers = new HashMap<>();

  private EventTagIndex() {}

  /**
   * Builds the index by querying the events of each tag.
   *
   * @param query the ID of the journal's query plugin
   */
  public static CompletionStage<EventTagIndex> read(
      ActorSystem<?> system, String query, Set<String> tags) {
    EventTagIndex found = new EventTagIndex();
    return ForeignStages.detach(
            Source.from(tags)
                .flatMapConcat(
                    tag ->
                        byTag(system, query)
                            .currentEventsByTag(tag, Offset.noOffset())
                            .map(it -> found.add(it.persistenceId(), it.sequenceNr(), tag)))
                .run(system))
        .thenApply(done -> found);
  }

  private static CurrentEventsByTagQuery byTag(ActorSystem<?> system, String query) {
    if (PersistenceQuery.get(system).getReadJournalFor(ReadJournal.class, query)
        instanceof CurrentEventsByTagQuery it) {
      return it;
    }
    throw MigrationErrors.ofSettings(
        "%s has no query by tag, so the migration cannot read tags", query);
  }

  private Done add(String id, long sequenceNr, String tag) {
    numbers
        .computeIfAbsent(id, it -> new HashMap<>())
        .computeIfAbsent(tag, it -> new BitSet())
        .set(Math.toIntExact(sequenceNr));
    return Done.getInstance();
  }

  Set<String> of(String id, long sequenceNr) {
    return numbers.getOrDefault(id, Map.of()).entrySet().stream()
        .filter(it -> it.getValue().get(Math.toIntExact(sequenceNr)))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }
}
