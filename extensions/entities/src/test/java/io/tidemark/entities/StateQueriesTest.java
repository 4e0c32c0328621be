package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.all;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.Done;
import akka.persistence.query.DeletedDurableState;
import akka.persistence.query.DurableStateChange;
import akka.persistence.query.Offset;
import akka.persistence.query.UpdatedDurableState;
import akka.stream.javadsl.Sink;
import io.tidemark.entities.internal.journal.JournalStores;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedNode.class)
class StateQueriesTest {
  private final JournalDurableStateStore states =
      new JournalDurableStateStore(JournalStores.of(system));

  private static String textOf(DurableStateChange<Object> change) {
    return change instanceof UpdatedDurableState<Object> it
        ? "revision " + it.revision()
        : "deleted " + ((DeletedDurableState<Object>) change).revision();
  }

  @Test
  void a_changes_query_emits_only_the_newest_revision_and_reports_a_purge_as_a_deletion() {
    result(states.upsertObject("Newest|1", 1, "a", "newest"));
    result(states.upsertObject("Newest|1", 2, "b", "newest"));
    result(states.upsertObject("Newest|1", 3, new byte[1 << 20], "newest"));
    var found = all(states.currentChanges("newest", Offset.noOffset()));
    assertEquals(List.of("revision 3"), found.stream().map(StateQueriesTest::textOf).toList());
    assertEquals(List.of("Newest|1"), all(states.currentPersistenceIds(Optional.of("Newest"), 1)));
    var live = states.changes("newest", found.get(0).offset()).runWith(Sink.head(), system);

    result(ReplicatedJournal.get(system).purge("Newest|1"));

    assertEquals("deleted 4", textOf(result(live)));
    assertEquals(
        List.of("deleted 4"),
        all(
            states
                .currentChangesBySlices("Newest", 0, 1023, Offset.noOffset())
                .map(StateQueriesTest::textOf)));
  }

  @Test
  @Tag("long")
  void a_live_query_that_resumes_from_an_offset_never_repeats_the_revision_with_that_offset() {
    long revision = 0;
    Offset offset = Offset.noOffset();
    for (int round = 0; round < 200; round++) {
      // The query meets the first revision while the second is being written.
      CompletionStage<Done> first = states.upsertObject("Busy|1", ++revision, "a", "busy");
      long next = ++revision;
      var second = first.thenCompose(done -> states.upsertObject("Busy|1", next, "b", "busy"));
      var emitted = result(states.changes("busy", offset).runWith(Sink.head(), system));
      result(second);

      var rest = all(states.currentChanges("busy", emitted.offset()));

      assertThat(rest).extracting(StateQueriesTest::textOf).doesNotContain(textOf(emitted));
      var last = rest.isEmpty() ? emitted : rest.get(0);
      assertEquals("revision " + revision, textOf(last));
      offset = last.offset();
    }
  }

  @Test
  void a_durable_state_that_is_updated_during_a_current_changes_query_is_emitted_once() {
    byte[] page = new byte[300_000];
    result(states.upsertObject("Hot|Aa", 1, page, "hot"));
    result(states.upsertObject("Hot|BB", 1, page, "hot"));
    result(states.upsertObject("Hot|BB", 2, page, "hot"));

    var found =
        all(
            states
                .currentChanges("hot", Offset.noOffset())
                .mapAsync(
                    1,
                    it ->
                        it.persistenceId().equals("Hot|Aa")
                            ? states.upsertObject("Hot|BB", 3, "c", "hot").thenApply(done -> it)
                            : CompletableFuture.completedFuture(it))
                .map(StateQueriesTest::textOf));

    assertEquals(List.of("revision 1", "revision 3"), found);
  }
}
