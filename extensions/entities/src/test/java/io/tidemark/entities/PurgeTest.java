package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.assertj.core.api.Assertions.assertThat;

import akka.persistence.query.Offset;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.entityjournal.JournalRecord;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedNode.class)
@Tag("long")
class PurgeTest {
  @Test
  void a_query_that_resumes_after_a_purge_gets_only_the_events_written_since() {
    JournalQueries queries = JournalQueries.get(system);
    Notebook entity = Notebook.of("Late|1").write("read");
    Offset offset =
        SharedNode.all(queries.currentEventsBySlices("Late", 0, 1023, Offset.noOffset()))
            .get(0)
            .offset();
    entity.write("unread").write("large" + " ".repeat(1 << 20));

    result(ReplicatedJournal.get(system).purge("Late|1"));

    Notebook.of("Late|1").write("new");
    assertThat(SharedNode.all(queries.<String>currentEventsBySlices("Late", 0, 1023, offset)))
        .extracting(envelope -> envelope.event())
        .containsExactly("new");
  }

  @Test
  void a_purge_erases_a_snapshot_that_the_entity_has_saved_in_another_journal() {
    JournalStores tenant = JournalStores.of(system, "tenant.journal");
    Notebook.of(system, "Split|1", "tenant.journal", "")
        .write("personal")
        .storeSnapshot("personal");
    var snapshots =
        result(
            JournalStores.of(system).call(it -> CompletableFuture.completedFuture(it.snapshots())));
    assertThat(result(snapshots.load("Split|1", JournalRecord.SnapshotRange.ALL))).isPresent();

    result(ReplicatedJournal.get(system, "tenant.journal").purge("Split|1"));

    assertThat(result(snapshots.load("Split|1", JournalRecord.SnapshotRange.ALL))).isEmpty();
    assertThat(result(tenant.call(it -> it.events().readHead("Split|1"))).offset()).isNegative();
  }

  @Test
  void a_purge_keeps_the_snapshot_of_an_actor_without_events_in_another_journal() {
    Notebook.of(system, "Shared|1", "", "").storeSnapshot("its only data");
    Notebook.of(system, "Shared|1", "tenant.journal", "").write("personal");

    assertThat(ReplicatedJournal.get(system, "tenant.journal").purge("Shared|1"))
        .failsWithin(Duration.ofMinutes(1))
        .withThrowableThat()
        .withMessageContaining("Nothing was erased");
  }
}
