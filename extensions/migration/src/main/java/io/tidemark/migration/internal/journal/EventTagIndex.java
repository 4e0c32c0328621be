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
  private final Map<String, Map<String, BitSet>> sequenceNrs = new HashMap<>();

  private EventTagIndex() {}

  /**
   * Builds the index by querying the events of each tag.
   *
   * @param queryPluginId the ID of the journal's query plugin
   */
  public static CompletionStage<EventTagIndex> read(
      ActorSystem<?> system, String queryPluginId, Set<String> tags) {
    EventTagIndex index = new EventTagIndex();
    return ForeignStages.detach(
            Source.from(tags)
                .flatMapConcat(
                    tag ->
                        eventsByTagQuery(system, queryPluginId)
                            .currentEventsByTag(tag, Offset.noOffset())
                            .map(it -> index.add(it.persistenceId(), it.sequenceNr(), tag)))
                .run(system))
        .thenApply(done -> index);
  }

  private static CurrentEventsByTagQuery eventsByTagQuery(
      ActorSystem<?> system, String queryPluginId) {
    if (PersistenceQuery.get(system).getReadJournalFor(ReadJournal.class, queryPluginId)
        instanceof CurrentEventsByTagQuery it) {
      return it;
    }
    throw MigrationErrors.invalidSettings(
        "%s has no query by tag, so the migration cannot read tags", queryPluginId);
  }

  private Done add(String persistenceId, long sequenceNr, String tag) {
    sequenceNrs
        .computeIfAbsent(persistenceId, it -> new HashMap<>())
        .computeIfAbsent(tag, it -> new BitSet())
        .set(Math.toIntExact(sequenceNr));
    return Done.getInstance();
  }

  Set<String> tagsOf(String persistenceId, long sequenceNr) {
    return sequenceNrs.getOrDefault(persistenceId, Map.of()).entrySet().stream()
        .filter(it -> it.getValue().get(Math.toIntExact(sequenceNr)))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }
}
