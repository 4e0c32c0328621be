package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.assertMessageContains;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.kit;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.Tidemark;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedNode.class)
class FailingEventsTest {
  private static final Duration LONG = Duration.ofSeconds(60);

  private static String idIn(String type, int partition) {
    return IntStream.range(0, 100_000)
        .mapToObj(it -> type + "|" + it)
        .filter(it -> JournalTopic.DEFAULT.partitionOf(StreamId.Kind.EVENTS.of(it)) == partition)
        .findFirst()
        .orElseThrow();
  }

  private static String failures() {
    return BackgroundFailures.get(system).current().toString();
  }

  private static void awaitFailure(String reader, String id, long number) {
    await()
        .atMost(LONG)
        .pollDelay(Duration.ZERO)
        .until(
            FailingEventsTest::failures,
            it -> it.contains("%s '%s' %s".formatted(reader, id, number)));
  }

  private static ProducerRecord<String, String> messageOf(String event) {
    return switch (event) {
      case "throws" -> throw new AssertionError("planted");
      case "no topic" -> new ProducerRecord<>("missing", event);
      case "no partition" -> new ProducerRecord<>("poisoned", 5, null, event);
      case "too large" -> new ProducerRecord<>("poisoned", "x".repeat(2 << 20));
      case "future" -> new ProducerRecord<>("poisoned", 0, Long.MAX_VALUE, null, event, List.of());
      default -> new ProducerRecord<>("poisoned", event);
    };
  }

  @Test
  @Tag("long")
  void
      an_unpublishable_event_blocks_only_its_partition_of_the_outbox_until_it_is_skipped_or_purged() {
    kit.createTopic("poisoned", 1);
    List<String> bad = List.of("throws", "no topic", "no partition", "too large", "future");
    for (int i = 0; i < bad.size(); i++) {
      Notebook.of(idIn("Poison", i)).write("a" + i, bad.get(i)).write("b" + i);
    }
    Notebook.of(idIn("Poison", 9)).write("purged");
    result(ReplicatedJournal.get(system).purge(idIn("Poison", 9)));
    Notebook.of(idIn("Poison", 9)).write("good");
    var producer =
        ProducerSettings.create(
            Tidemark.get(system).client(), Serializer.string(), Serializer.string());
    Outbox outbox =
        Outbox.<String, String, String>start(
            system, "poisoned", "Poison", producer, it -> List.of(messageOf(it.event())));

    IntStream.range(0, bad.size())
        .forEach(it -> awaitFailure("outbox/poisoned", idIn("Poison", it), 2));
    assertEquals(List.of("good"), SharedNode.awaitMessages(kit, "poisoned", 1));
    assertMessageContains(failureOf(outbox.skip(idIn("Poison", 0), 3)), "nothing was skipped");
    result(outbox.skip(idIn("Poison", 0), 2));
    IntStream.range(1, bad.size())
        .mapToObj(it -> ReplicatedJournal.get(system).purgeAndDropUnread(idIn("Poison", it)))
        .toList()
        .forEach(SharedNode::result);

    await().atMost(LONG).until(FailingEventsTest::failures, it -> !it.contains("poisoned"));
    Notebook.of(idIn("Poison", 1)).write("again");
    assertEquals(
        List.of("a0", "again", "b0", "good"),
        SharedNode.awaitMessages(kit, "poisoned", 4).stream().sorted().toList());
    outbox.stop();
    result(Outbox.remove(system, "poisoned"));
  }

  @Test
  void an_event_whose_handler_throws_blocks_only_its_partition_until_it_is_skipped() {
    Notebook.of(idIn("Stuck", 0)).write("x", "2");
    Notebook.of(idIn("Stuck", 1)).write("1");
    var log = SharedNode.outboxLogOf("Stuck", Integer::valueOf);
    var stuck = SharedNode.firstMessages(log, 0);

    assertEquals(List.of(1), result(SharedNode.firstMessages(log, 1)));
    awaitFailure("outbox/Stuck", idIn("Stuck", 0), 1);
    assertThat(result(log.partitions().skipEvent(idIn("Stuck", 0), 1))).isTrue();

    assertEquals(List.of(2), result(stuck));
  }

  @Test
  void an_event_that_has_failed_cannot_be_skipped_once_it_is_published() {
    Notebook.of(idIn("Recovered", 0)).write("1");
    var isBroken = new AtomicBoolean(true);
    var log = SharedNode.outboxLogOf("Recovered", it -> Integer.valueOf(isBroken.get() ? "x" : it));
    var published = SharedNode.firstMessages(log, 0);
    awaitFailure("outbox/Recovered", idIn("Recovered", 0), 1);
    isBroken.set(false);
    result(published);
    result(log.setCompactionLimit(0, result(log.lastApplicationOffset(0)) + 1));

    assertThat(result(log.partitions().skipEvent(idIn("Recovered", 0), 1))).isFalse();
  }

  @Test
  @Tag("long")
  void the_status_names_the_event_at_which_the_handler_of_an_outbox_never_completes() {
    Notebook.of(idIn("Hanging", 0)).write("x");
    CompletableFuture<Integer> response = new CompletableFuture<>();
    var log = SharedNode.outboxLogOf("Hanging", it -> response.join());

    var results = SharedNode.firstMessages(log, 0);

    awaitFailure("outbox/Hanging", idIn("Hanging", 0), 1);
    assertThat(failures()).contains("its handler has not completed for 30 s");
    response.complete(7);
    assertEquals(List.of(7), result(results));
  }

  private static Outbox retyped(String type) {
    var producer =
        ProducerSettings.create(
            Tidemark.get(system).client(), Serializer.string(), Serializer.string());
    return Outbox.<String, String, String>start(
        system,
        "tenant.journal",
        "retyped",
        type,
        producer,
        it -> List.of(new ProducerRecord<>("retyped", it.event())));
  }

  @Test
  @Tag("long")
  void an_outbox_rejects_a_change_of_its_entity_type() {
    kit.createTopic("retyped", 1);
    Notebook.of(system, "Right|1", "tenant.journal", "").write("passed");
    Notebook.of(system, "Wrong|1", "tenant.journal", "").write("first");
    Outbox wrong = retyped("Wrong");
    SharedNode.awaitMessages(kit, "retyped", 1);
    wrong.stop();

    Outbox rejected = retyped("Right");
    await()
        .atMost(LONG)
        .until(FailingEventsTest::failures, it -> it.contains("has read events/type/Wrong"));
    rejected.stop();
    result(Outbox.remove(system, "tenant.journal", "retyped"));
  }
}
