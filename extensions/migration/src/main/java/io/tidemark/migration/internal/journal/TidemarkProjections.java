package io.tidemark.migration.internal.journal;

import akka.actor.typed.ActorSystem;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.projection.ProjectionOffsets;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.projection.ProjectionBacklog;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Phase;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Position;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.projection.ProjectionSource.Query;
import io.tidemark.internal.entityjournal.projection.ProjectionStore;
import io.tidemark.internal.entityjournal.projection.StoredProjection;
import io.tidemark.internal.protocol.OperationKind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Reads and writes the offsets of {@code TidemarkProjection} for a migration from or to a
 * replicated journal. All methods block.
 *
 * <p>An offset in one journal cannot be translated into a position in the middle of another,
 * because the copy orders the entities differently. A migration therefore finishes only when the
 * projections have processed all events of the source. It then carries each projection that keeps
 * its read model over by storing that its instances begin after the last copied event, whatever
 * their keys are.
 */
public record TidemarkProjections(ActorSystem<?> system, JournalPartitions journal) {
  /**
   * Returns, by name, whether each projection of this journal has processed all copied entities.
   */
  Map<String, ProjectionProgress> checkCaughtUp(Predicate<String> isCopied) {
    ProjectionBacklog backlog = new ProjectionBacklog(journal);
    List<StoredProjection> records = new ArrayList<>(readRecordsIfNotDefault());
    records.addAll(await(ProjectionOffsets.get(system).list()));
    Map<String, ProjectionProgress> result = new TreeMap<>();
    for (StoredProjection stored : records.stream().filter(backlog::isSourceOf).toList()) {
      boolean isBehind = await(backlog.isBehind(stored, isCopied));
      List<IndexKey> selection = List.of(stored.trackedQuery().orElseThrow().selection());
      result.merge(
          stored.id().name(),
          new ProjectionProgress(!isBehind, selection),
          ProjectionProgress::and);
    }
    return result;
  }

  /**
   * Returns the projection records that stay valid in another journal: pause flags, and the offsets
   * of projections that read something other than this journal. If this is the default journal, the
   * result is empty, because its records remain in use where they are.
   */
  public Map<ProjectionRecordId, ProjectionRecord> portableRecords() {
    Map<ProjectionRecordId, ProjectionRecord> records = new HashMap<>();
    for (StoredProjection stored : readRecordsIfNotDefault()) {
      ProjectionRecord record = stored.record();
      if (!(record.source() instanceof Query query) || !query.journal().equals(journal.journal())) {
        records.put(stored.id(), record);
      } else if (record.isPaused()) {
        records.put(stored.id(), ProjectionRecord.NEW.withPaused(true));
      }
    }
    return records;
  }

  /**
   * Returns the projection records that remain in this journal from a time when it was the
   * application's default journal. Returns none if it still is the default.
   */
  private List<StoredProjection> readRecordsIfNotDefault() {
    boolean isDefault = JournalStores.of(system).journal().equals(journal.journal());
    return isDefault ? List.of() : await(new ProjectionStore(journal).list());
  }

  /**
   * Lets projections continue in this journal, which must hold nothing but the finished copy.
   *
   * @param selections the tags or entity types in which each projection begins after the copied
   *     events. In all others, it begins like a new projection
   * @param portable records that do not depend on the journal. They do not replace an offset that a
   *     projection has already stored in Tidemark
   */
  public void carryOver(
      Map<String, List<IndexKey>> selections, Map<ProjectionRecordId, ProjectionRecord> portable) {
    Query allEvents =
        new Query(journal.journal(), IndexKey.all(StreamId.Kind.EVENTS), 0, StreamId.SLICES - 1);
    List<Position> endPositions =
        allEvents.partitions().stream().map(this::readEndPosition).toList();
    Map<ProjectionRecordId, ProjectionRecord> records = new HashMap<>(portable);
    for (String name : selections.keySet()) {
      records.put(
          new ProjectionRecordId.Migrated(name),
          new ProjectionRecord(
              allEvents,
              Phase.SAVED,
              /* isPaused= */ false,
              endPositions,
              List.of(),
              selections.get(name),
              List.of()));
    }
    if (records.isEmpty()) {
      return;
    }
    ProjectionOffsets offsets = ProjectionOffsets.get(system);
    await(offsets.call(store -> store.register(records.keySet())));
    records.forEach(
        (id, record) ->
            await(offsets.call(it -> it.takeOver(id, old -> chooseRecord(id, old, record)))));
  }

  /**
   * Returns the stored record if a projection instance already uses it, and otherwise the record
   * from the source journal.
   */
  private static ProjectionRecord chooseRecord(
      ProjectionRecordId id, ProjectionRecord stored, ProjectionRecord carried) {
    boolean isInUse = !(id instanceof ProjectionRecordId.Migrated) && stored.phase() != Phase.NEW;
    return isInUse ? stored : carried;
  }

  private Position readEndPosition(int partition) {
    ScanRequest noRecords = ScanRequest.positionCheck(LogPosition.START);
    return new Position(
        partition,
        await(journal.scan(OperationKind.READ, partition, noRecords)).end(),
        /* emitted= */ 0);
  }

  private <T> T await(CompletionStage<T> stage) {
    return BlockingAwait.await(system, stage);
  }
}
