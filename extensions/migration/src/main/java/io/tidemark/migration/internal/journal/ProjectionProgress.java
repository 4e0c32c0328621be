package io.tidemark.migration.internal.journal;

import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.StreamId.Kind;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * How far a projection or an outbox has come in the source of a journal migration.
 *
 * @param selections the tags or entity types that a projection has read. Its offset is carried over
 *     only for these, because it would skip the copied events of any other
 */
public record ProjectionProgress(boolean isCaughtUp, List<IndexKey> selections) {
  /**
   * Selects both events and durable states, because a database's offsets do not say which were
   * read.
   */
  public static ProjectionProgress inDatabase(
      boolean isCaughtUp, IndexKey.Attribute by, Collection<String> names) {
    return new ProjectionProgress(
        isCaughtUp,
        Stream.of(Kind.EVENTS, Kind.STATE)
            .flatMap(kind -> names.stream().map(name -> new IndexKey(kind, by, name)))
            .toList());
  }

  ProjectionProgress and(ProjectionProgress other) {
    return new ProjectionProgress(
        isCaughtUp && other.isCaughtUp,
        Stream.concat(selections.stream(), other.selections.stream()).distinct().toList());
  }
}
