package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.all;
import static io.tidemark.entities.SharedNode.assertMessageContains;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AskPattern;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.RetentionCriteria;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.StreamId;
import java.io.NotSerializableException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(SharedNode.class)
class ReplicatedJournalTest {
  private final ReplicatedJournal journal = ReplicatedJournal.get(system);

  @TestFactory
  @Tag("long")
  List<DynamicTest> akkas_performance_suite_passes(@TempDir Path directory) {
    try (ClassicNode node = ClassicNode.start(system, directory, true)) {
      return TckNode.run(PerformanceTck.class, node.system());
    }
  }

  /** Checks scenario j01. */
  @Test
  void a_second_writer_of_an_entity_is_rejected_with_an_error_that_names_the_first_writer() {
    Notebook one = Notebook.of("j01");
    Notebook other = Notebook.of("j01");
    other.recovered();
    one.write("a").write("b");

    Throwable rejection = failureOf(other.writeAsync("x"));

    assertMessageContains(
        rejection, "Entity j01", "refuses sequence number 1", "on node 1 has written up to 2");
    assertEquals(List.of("a", "b"), Notebook.of("j01").recovered());
  }

  /** Checks scenario j05. */
  @Test
  @Tag("long")
  void deleting_up_to_the_middle_of_an_atomic_write_keeps_its_remaining_events() {
    Notebook.of("j05").write("a").write("b", "c", "d").write("e").deleteEventsTo(3);
    assertEquals(List.of("d", "e"), Notebook.of("j05").recovered());

    SharedNode.compact(SharedNode.kit);

    assertEquals(List.of("d", "e"), Notebook.of("j05").recovered());
  }

  /** Checks scenario j06. */
  @Test
  void
      unserializable_and_oversized_events_are_rejected_with_the_entity_id_and_the_next_write_succeeds() {
    Notebook notebook = Notebook.of("j06");

    Throwable unknown = failureOf(notebook.writeAsync(new Object()));
    Throwable large = failureOf(notebook.writeAsync((Object) new byte[65 << 20]));
    notebook.write("good");

    assertInstanceOf(NotSerializableException.class, unknown);
    assertMessageContains(unknown, "Entity j06", "java.lang.Object", "serialization-bindings");
    assertMessageContains(large, "Entity j06", "the limit is", "Make it smaller");
    assertEquals(List.of("good"), Notebook.of("j06").recovered());
  }

  @Test
  void a_large_snapshot_and_a_history_of_several_pages_are_recovered() {
    String snapshot = "0123456".repeat(100_000);
    Notebook notebook = Notebook.of("large").write("old").storeSnapshot(snapshot);
    List<Object> expected = new ArrayList<>(List.of(snapshot));
    for (int i = 0; i < 10; i++) {
      expected.add(("" + i).repeat(50_000));
      notebook.write(expected.get(i + 1));
    }

    assertTrue(expected.equals(Notebook.of("large").recovered()));
  }

  @Test
  @Tag("long")
  void a_purged_entity_recovers_as_empty_and_compaction_erases_its_data_from_the_log() {
    Notebook.of("purged").write("secret").storeSnapshot("secret");

    result(journal.purge("purged"));

    Notebook again = Notebook.of("purged");
    assertEquals(List.of(), again.recovered());
    again.write("new");
    int partition = JournalTopic.DEFAULT.partitionOf(StreamId.Kind.EVENTS.of("purged"));
    var reader = result(SharedNode.kit.client().reader(JournalTopic.DEFAULT.topic(), partition));
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> {
              SharedNode.compact(SharedNode.kit);
              return all(reader.source(0, result(reader.latest()))).stream()
                  .filter(it -> it.value() != null)
                  .noneMatch(it -> UTF_8.decode(it.value()).toString().contains("secret"));
            });
    reader.stop();
    assertEquals(List.of("new"), Notebook.of("purged").recovered());
  }

  /** Returns a moment after all earlier writes, and before all later ones. */
  private static Instant moment() {
    Instant now = Instant.now();
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> System.currentTimeMillis() > now.toEpochMilli());
    return now;
  }

  private CompletionStage<String> textAt(Instant moment) {
    return journal.<String, String>stateAt("past", moment, "", String::concat);
  }

  @Test
  void state_at_starts_from_the_snapshot_if_the_history_of_an_entity_begins_with_a_snapshot() {
    Notebook.of("seeded").storeSnapshot("A");
    Notebook.of(SharedNode.system, "imported", "akka.persistence.journal.inmem", "")
        .write("a")
        .storeSnapshot("A");

    for (String id : List.of("seeded", "imported")) {
      assertEquals("A", result(journal.stateAt(id, Instant.MAX, "", String::concat)));
      Notebook.of(id).write("b");
      assertEquals("Ab", result(journal.stateAt(id, Instant.MAX, "", String::concat)));
    }
    assertMessageContains(
        failureOf(journal.stateAt("imported", Instant.EPOCH, "", String::concat)), "no event 1");
  }

  @Test
  void state_at_replays_events_and_falls_back_to_a_snapshot_if_the_events_are_deleted() {
    Notebook notebook = Notebook.of("past").write("a");
    Instant first = moment();
    notebook.write("b").storeSnapshot("AB").write("c");
    Instant third = moment();
    notebook.write("d");

    assertEquals("", result(textAt(Instant.EPOCH)));
    assertEquals("a", result(textAt(first)));
    assertEquals("abc", result(textAt(third)));
    notebook.deleteEventsTo(2);
    assertEquals("ABc", result(textAt(third)));
    assertMessageContains(failureOf(textAt(first)), "Entity past", "up to 2 are deleted");
  }

  private static final class Counter
      extends EventSourcedBehavior<ActorRef<Integer>, Integer, Integer> {
    Counter() {
      super(PersistenceId.of("Counter", "typed"));
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<ActorRef<Integer>, Integer, Integer> commandHandler() {
      return (sum, replyTo) -> Effect().persist(1).thenReply(replyTo, now -> now);
    }

    @Override
    public EventHandler<Integer, Integer> eventHandler() {
      return Integer::sum;
    }

    @Override
    public RetentionCriteria retentionCriteria() {
      return RetentionCriteria.snapshotEvery(3, 1).withDeleteEventsOnSnapshot();
    }
  }

  @Test
  void a_typed_entity_with_retention_keeps_its_state_while_its_events_are_deleted() {
    ActorRef<ActorRef<Integer>> counter =
        system.systemActorOf(new Counter(), "first", Props.empty());
    for (int i = 1; i <= 20; i++) {
      assertEquals(i, count(counter));
    }
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () ->
                all(JournalQueries.get(system).currentEventsByPersistenceId("Counter|typed", 0, 3))
                    .isEmpty());

    SharedNode.compact(SharedNode.kit);

    assertEquals(21, count(system.systemActorOf(new Counter(), "second", Props.empty())));
  }

  private static int count(ActorRef<ActorRef<Integer>> counter) {
    return result(
        AskPattern.<ActorRef<Integer>, Integer>ask(
            counter, replyTo -> replyTo, Duration.ofSeconds(60), system.scheduler()));
  }
}
