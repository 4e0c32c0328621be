package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.all;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import akka.persistence.journal.Tagged;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedNode.class)
class EventPositionTest {
  private final JournalQueries queries = JournalQueries.get(system);
  private final Map<String, EventPosition> applied = new HashMap<>();

  private boolean applyIfNew(Offset offset) {
    EventPosition position = JournalOffset.eventPositionOf(offset);
    boolean isNew = position.isAfter(applied.get(position.source()));
    if (isNew) {
      applied.put(position.source(), position);
    }
    return isNew;
  }

  private List<Offset> offsetsOf(String type, Offset start) {
    return all(queries.currentEventsBySlices(type, 0, 1023, start).map(EventEnvelope::offset));
  }

  @Test
  void each_event_of_an_adapter_is_applied_once_wherever_the_query_resumes() {
    // The journal's adapter makes two events of each Long.
    Notebook.of("Adapted|1").write(1L, 2L).write(3L);
    Notebook.of("Adapted|2").write(4L);
    List<Offset> offsets = offsetsOf("Adapted", Offset.noOffset());

    assertThat(offsets).hasSize(8).allMatch(this::applyIfNew).noneMatch(this::applyIfNew);
    for (int count = 1; count <= offsets.size(); count++) {
      applied.clear();
      offsets.subList(0, count).forEach(this::applyIfNew);
      assertEquals(
          8 - count,
          offsetsOf("Adapted", offsets.get(0)).stream().filter(this::applyIfNew).count());
    }
  }

  @Test
  void events_after_a_purge_are_new_although_their_sequence_numbers_begin_again() {
    Notebook.of("Reused|1").write("before");
    offsetsOf("Reused", Offset.noOffset()).forEach(this::applyIfNew);

    result(ReplicatedJournal.get(system).purge("Reused|1"));
    Notebook.of("Reused|1").write("after");

    assertThat(offsetsOf("Reused", Offset.noOffset())).hasSize(1).allMatch(this::applyIfNew);
  }

  @Test
  void the_query_of_one_tag_does_not_hide_the_earlier_events_of_another_tag() {
    Notebook.of("TwoTags|1")
        .write(new Tagged("a", Set.of("slow")))
        .write(new Tagged("b", Set.of("fast")));

    for (String tag : List.of("fast", "slow")) {
      assertThat(all(queries.currentEventsByTag(tag, Offset.noOffset())))
          .hasSize(1)
          .allMatch(it -> applyIfNew(it.offset()));
    }
  }

  @Test
  void an_offset_that_no_query_by_tag_or_by_slices_has_emitted_is_rejected() {
    assertThrows(
        IllegalArgumentException.class, () -> JournalOffset.eventPositionOf(Offset.sequence(1)));
  }
}
