package io.tidemark.projection.internal;

import akka.persistence.query.Offset;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Phase;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Position;
import io.tidemark.internal.entityjournal.projection.ProjectionSource.Query;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Decides where a projection's query begins in the partitions that one stored {@link
 * ProjectionRecord} tracks.
 *
 * <p>After the ranges of slices have changed, the partitions of one instance can have different
 * histories, which a single offset cannot express. For each record, the first of these applies: the
 * record's own positions, the offset that an operator has set, the positions that a journal
 * migration has carried over, and the offset that the source provider asks for.
 */
final class QueryStart {
  private final InstanceOffsets offsets;
  private final ProjectionRecord migratedProgress;
  private final Offset requested;
  private final Optional<?> given;
  private final Function<Offset, CompletionStage<Offset>> resolve;

  /**
   * The journal offset for each start offset. Translating a timestamp scans the journal, so all
   * records share the result.
   */
  private final Map<Offset, CompletionStage<Offset>> resolved = new ConcurrentHashMap<>();

  /**
   * Prepares the decisions for one start of a query.
   *
   * @param given the stored offset that the source provider was given, if any
   */
  QueryStart(
      InstanceOffsets offsets,
      ProjectionRecord migratedProgress,
      Offset requested,
      Optional<?> given,
      Function<Offset, CompletionStage<Offset>> resolve) {
    this.offsets = offsets;
    this.migratedProgress = migratedProgress;
    this.requested = requested;
    this.given = given;
    this.resolve = resolve;
  }

  /**
   * Returns the record with a position for each partition.
   *
   * @param query the part of the projection's query that the record tracks
   */
  CompletionStage<ProjectionRecord> withStartPositions(ProjectionRecord record, Query query) {
    if (record.source().equals(query) && !record.positions().isEmpty()) {
      return CompletableFuture.completedFuture(record);
    }
    ProjectionRecord current = record.withSource(query);
    if (record.phase() != Phase.RESET
        && migratedProgress.source() instanceof Query migratedQuery
        && migratedQuery.journal().equals(query.journal())) {
      List<IndexKey> selections = migratedProgress.migratedSelections();
      // The read model lacks the migrated events of a tag or entity type that it had not read.
      if (selections.contains(query.selection())) {
        List<Position> positions =
            query.partitions().stream()
                .flatMap(it -> migratedProgress.positionIn(it).stream())
                .toList();
        return CompletableFuture.completedFuture(
            current.withProgress(Phase.SAVED, positions, List.of()));
      }
      if (selections.stream().anyMatch(it -> it.by() != query.selection().by())) {
        throw new IllegalArgumentException(
            "%s has changed between tags and slices in a journal migration, so it would skip or repeat some of %s. Give it a new name"
                .formatted(offsets.id.describe(), query.describe()));
      }
    }
    Offset start =
        (Offset) offsets.serializer.deserialize(record.offset()).orElse(defaultStartOf(record));
    Phase phase = record.offset().isEmpty() ? Phase.STARTED : Phase.SAVED;
    return resolved
        .computeIfAbsent(start, resolve)
        .thenApply(
            offset ->
                current.withProgress(phase, offsets.codec.positionsOf(offset, query), List.of()));
  }

  /**
   * Returns where to begin for a record without an offset, which is normally where the source
   * provider has requested.
   */
  private Offset defaultStartOf(ProjectionRecord record) {
    // An operator may have cleared the offset after the provider received it. Starting at the
    // requested offset would undo that, and a rebuilt read model would lack the earlier events.
    if (record.phase() == Phase.RESET && given.isPresent()) {
      return Offset.noOffset();
    }
    return requested;
  }
}
