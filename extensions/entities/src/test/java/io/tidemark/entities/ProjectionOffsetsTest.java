package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.all;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.persistence.journal.Tagged;
import akka.persistence.query.EventEnvelope;
import akka.persistence.query.Offset;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.projection.ProjectionOffsets;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.projection.ProjectionBacklog;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Phase;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Position;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.projection.ProjectionSource.Query;
import io.tidemark.internal.entityjournal.projection.ProjectionStore;
import io.tidemark.internal.entityjournal.projection.StoredProjection;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedNode.class)
class ProjectionOffsetsTest {
  private final JournalStores journal = JournalStores.of(SharedNode.system);
  private final ProjectionOffsets offsets = ProjectionOffsets.get(SharedNode.system);

  private Query queryOf(IndexKey selection) {
    return new Query(journal.journal(), selection, 0, StreamId.SLICES - 1);
  }

  private StoredProjection start(ProjectionRecordId id, Query query) {
    result(offsets.call(store -> store.register(List.of(id))));
    return result(offsets.call(store -> store.takeOver(id, old -> old.withSource(query))));
  }

  private StoredProjection save(StoredProjection old, Offset offset) {
    List<Position> positions =
        ((JournalOffset) offset)
            .startPositions().entrySet().stream()
                .map(
                    it ->
                        new Position(
                            it.getKey(), it.getValue().position(), it.getValue().emittedElements()))
                .toList();
    ProjectionRecord record = old.record().withProgress(Phase.SAVED, positions, List.of());
    return result(offsets.call(store -> store.replace(old, record)));
  }

  private long totalLagOf(String name) {
    return result(offsets.list()).stream()
        .filter(it -> it.id().name().equals(name))
        .mapToLong(this::lagOf)
        .sum();
  }

  private long lagOf(StoredProjection projection) {
    return result(journal.call(it -> new ProjectionBacklog(it.partitions()).lagOf(projection)))
        .events();
  }

  @Test
  void a_projection_by_tag_has_caught_up_although_events_with_other_tags_follow_its_offset() {
    Query query = queryOf(IndexKey.tag(StreamId.Kind.EVENTS, "backlog"));
    StoredProjection projection = start(new ProjectionRecordId.Slices("tagged", query), query);
    Notebook.of("Backlog|1")
        .write(new Tagged("a", Set.of("backlog")), new Tagged("b", Set.of("backlog")))
        .write("without the tag");
    List<EventEnvelope> events =
        all(JournalQueries.get(SharedNode.system).currentEventsByTag("backlog", Offset.noOffset()));
    assertEquals(2, lagOf(projection));

    projection = save(projection, events.get(0).offset());
    assertEquals(1, lagOf(projection));

    projection = save(projection, events.get(1).offset());
    assertEquals(0, lagOf(projection));
  }

  @Test
  void a_registered_projection_that_has_never_run_counts_as_lagging_until_it_is_removed() {
    Query query = queryOf(IndexKey.type(StreamId.Kind.EVENTS, "Unstarted"));
    List<ProjectionRecordId.Slices> ids =
        query.partitions().stream()
            .map(it -> new ProjectionRecordId.Slices("sliced", query.inPartition(it)))
            .toList();
    result(offsets.call(store -> store.register(ids)));
    Notebook.of("Unstarted|1").write("a");
    assertEquals(1, totalLagOf("sliced"));

    result(offsets.call(store -> store.retire("sliced")));

    assertEquals(0, totalLagOf("sliced"));
  }

  @Test
  void an_offset_write_fails_with_a_conflict_after_another_projection_instance_has_taken_over() {
    ProjectionRecordId id = new ProjectionRecordId.Instance("deposed", "0");
    Query query = queryOf(IndexKey.tag(StreamId.Kind.EVENTS, "deposed"));
    StoredProjection first = start(id, query);
    StoredProjection second = start(id, query);

    Throwable rejection =
        failureOf(offsets.call(store -> store.replace(first, first.record().withPaused(true))));

    assertTrue(ProjectionStore.isConflict(rejection), rejection::toString);
    assertEquals(second, result(offsets.call(store -> store.read(id))));
  }
}
