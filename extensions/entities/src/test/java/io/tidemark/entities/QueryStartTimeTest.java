package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.all;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import akka.persistence.journal.Tagged;
import akka.persistence.query.DurableStateChange;
import akka.persistence.query.Offset;
import akka.persistence.query.TimestampOffset;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.javadsl.Sink;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.journal.PayloadSerialization;
import io.tidemark.internal.entityjournal.StoredEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Queries that start at {@code Offset.timestamp}. */
@ExtendWith(SharedNode.class)
class QueryStartTimeTest {
  private final JournalQueries queries = JournalQueries.get(system);

  /** Stores an event as a node whose clock shows the given time would. */
  private static void write(String id, long sequenceNr, long timestamp, String event) {
    var payload = result(new PayloadSerialization(system).serializeAsync(id, event));
    List<StoredEvent> events =
        List.of(
            new StoredEvent(sequenceNr, timestamp, "", "", List.of(), payload, Optional.empty()));
    result(
        JournalStores.of(system)
            .call(
                it ->
                    it.events()
                        .append(id, sequenceNr - 1, List.of(it.events().encodeWrite(id, events)))));
  }

  private static Offset at(long timestamp) {
    return Offset.timestamp(Instant.ofEpochMilli(timestamp));
  }

  /** Returns a time that is after all earlier writes, and not after any later one. */
  private static Offset now() {
    long before = System.currentTimeMillis();
    await().pollDelay(Duration.ofMillis(1)).until(() -> System.currentTimeMillis() > before);
    return Offset.timestamp(Instant.now());
  }

  private List<EventEnvelope<String>> current(String type, Offset from) {
    return all(queries.<String>currentEventsBySlices(type, 0, 1023, from));
  }

  @Test
  void resuming_after_the_first_event_emits_no_old_events_of_other_partitions() {
    for (int entity = 0; entity < 8; entity++) {
      write("Timed|" + entity * 7919, 1, 999, "old");
      write("Timed|" + entity * 7919, 2, 1_000, "new");
    }

    List<EventEnvelope<String>> started = current("Timed", at(1_000));
    List<EventEnvelope<String>> resumed = current("Timed", started.get(0).offset());

    assertThat(started).extracting(EventEnvelope::event).hasSize(8).containsOnly("new");
    assertThat(resumed).extracting(EventEnvelope::event).hasSize(7).containsOnly("new");
    assertThat(current("Timed", Offset.timestamp(Instant.MIN))).hasSize(16);
    assertThat(current("Timed", Offset.timestamp(Instant.MAX))).isEmpty();
  }

  @Test
  void a_query_from_a_timestamp_omits_no_later_event_whose_writer_had_a_slow_clock() {
    write("Skewed|1", 1, 900, "before");
    write("Skewed|1", 2, 1_100, "first");
    write("Skewed|1", 3, 950, "slow clock");
    write("Skewed|1", 4, 1_200, "last");

    assertThat(current("Skewed", at(1_000)))
        .extracting(EventEnvelope::event)
        .containsExactly("first", "slow clock", "last");
  }

  @Test
  void a_live_query_from_a_future_timestamp_skips_events_until_one_reaches_that_timestamp() {
    write("Awaited|1", 1, 100, "old");
    CompletionStage<EventEnvelope<String>> first =
        queries.<String>eventsBySlices("Awaited", 0, 1023, at(1_000)).runWith(Sink.head(), system);

    for (int sequenceNr = 2; sequenceNr < 20; sequenceNr++) {
      write("Awaited|1", sequenceNr, 100 + sequenceNr, "early");
    }
    write("Awaited|1", 20, 1_000, "due");

    assertThat(result(first).event()).isEqualTo("due");
  }

  @Test
  void tag_and_durable_state_queries_from_the_current_timestamp_emit_only_later_writes() {
    JournalDurableStateStore states = new JournalDurableStateStore(JournalStores.of(system));
    Notebook notebook = Notebook.of("from-now").write(new Tagged("old", Set.of("from-now")));
    result(states.upsertObject("old-state", 1, "old", "from-now"));

    Offset now = now();
    notebook.write(new Tagged("new", Set.of("from-now")));
    result(states.upsertObject("new-state", 1, "new", "from-now"));

    assertThat(all(queries.currentEventsByTag("from-now", now).map(it -> it.event())))
        .containsExactly("new");
    assertThat(all(states.currentChanges("from-now", now).map(DurableStateChange::persistenceId)))
        .containsExactly("new-state");
  }

  @Test
  void the_stored_offset_of_an_r2dbc_projection_is_rejected() {
    var seen = new scala.collection.immutable.Map.Map1<String, Object>("Timed|1", 7L);
    Offset stored = new TimestampOffset(Instant.EPOCH, Instant.EPOCH, seen);

    assertThatThrownBy(() -> current("Timed", stored))
        .hasMessageContaining("an offset of another journal");
  }
}
