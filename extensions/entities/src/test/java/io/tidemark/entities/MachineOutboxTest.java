package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.assertMessageContains;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.kit;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import akka.actor.typed.ActorSystem;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.Tidemark;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.readers.ReaderRequest.SetStatus;
import io.tidemark.internal.readers.Registration;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.internal.StartedMachineType;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedNode.class)
class MachineOutboxTest {
  private static final Duration LONG = Duration.ofSeconds(90);

  /** An empty text deletes the machine. The padding causes snapshots. */
  record Write(String text, String padding) implements Command<String, String> {}

  private static MachineType<Write, String> type(String name) {
    return MachineType.<Write, String>of(name, "")
        .withPartitions(2)
        .onCommand(Write.class, (old, write, effect) -> effect.persist(write).thenReply(it -> it))
        .onEvent(Write.class, (old, write) -> write.text());
  }

  private static void write(MachineSet<?, String> notes, String id, String... texts) {
    for (String text : texts) {
      result(notes.refFor(id).ask(new Write(text, "padding".repeat(500))));
    }
  }

  private static Outbox publish(ActorSystem<?> node, MachineType<Write, String> type) {
    return Outbox.start(
        Machines.get(node).init(type),
        "notes",
        ProducerSettings.create(
            Tidemark.get(node).client(), Serializer.string(), Serializer.string()),
        (String id, Write it) ->
            switch (it.text()) {
              case "throws" -> throw new AssertionError("planted");
              case "no topic" -> List.of(new ProducerRecord<>("missing", id));
              default -> List.of(new ProducerRecord<>(type.name(), id + "=" + it.text()));
            });
  }

  @Test
  @Tag("long")
  void a_failing_event_blocks_only_its_partition_and_compaction_keeps_the_unpublished_events() {
    var type = type("held-notes");
    MachineSet<?, String> notes = Machines.get(system).init(type);
    kit.createTopic(type.name(), 1);
    Outbox outbox = publish(system, type);
    assertEquals(1, MachineCall.partitionOf("a", 2) + MachineCall.partitionOf("b", 2));

    write(notes, "a", "throws", "1", "no topic", "2", "");
    write(notes, "b", "1", "");
    assertEquals(List.of("b=1", "b="), SharedNode.awaitMessages(kit, type.name(), 2));
    await().atMost(LONG).until(() -> eventsAfterCompaction(type), it -> it == 5);
    assertMessageContains(failureOf(outbox.skip("a", 2)), "nothing was skipped");
    for (int number : List.of(1, 3)) {
      await()
          .atMost(LONG)
          .until(
              () -> BackgroundFailures.get(system).current().toString(),
              it -> it.contains("--topic __machines.held-notes outbox/notes 'a' " + number));
      result(outbox.skip("a", number));
    }
    assertEquals(
        List.of("b=1", "b=", "a=1", "a=2", "a="), SharedNode.awaitMessages(kit, type.name(), 5));

    result(outbox.stop());
    result(outbox.stop());
    write(notes, "a", "3", "");
    result(Outbox.remove(notes, "notes"));
    await().atMost(LONG).until(() -> eventsAfterCompaction(type), it -> it == 0);
  }

  @Test
  @Tag("long")
  void an_outbox_that_expires_while_it_runs_receives_no_event_that_follows_a_gap() {
    var type = type("expiring").withPartitions(1);
    MachineSet<Write, String> notes = Machines.get(system).init(type);
    List<String> received = new CopyOnWriteArrayList<>();
    CompletableFuture<?> mayContinue = new CompletableFuture<>();
    Outbox outbox =
        Outbox.start(
            notes,
            "notes",
            ProducerSettings.create(kit.client(), Serializer.string(), Serializer.string()),
            (id, event) -> {
              received.add(id);
              mayContinue.join();
              return List.of();
            });
    write(notes, "first", "1");
    await().atMost(LONG).until(() -> !received.isEmpty());
    // The outbox cannot fetch this much ahead, so compaction removes events that it has not read.
    for (int i = 0; i < 40; i++) {
      result(notes.refFor("deleted").ask(new Write("1", "x".repeat(200_000))));
    }
    write(notes, "deleted", "");
    write(notes, "after the gap", "1");
    var client = StartedMachineType.of(notes).outboxClient("notes");
    result(client.updateReader(0, new SetStatus(client.reader(), Registration.Status.EXPIRED)));
    await().atMost(LONG).until(() -> eventsAfterCompaction(type), it -> it == 2);

    mayContinue.complete(null);

    await()
        .atMost(LONG)
        .until(
            () -> BackgroundFailures.get(system).current().toString(),
            it -> it.contains("outbox/notes has fallen behind"));
    assertThat(received).doesNotContain("after the gap");
    assertThat(BackgroundFailures.get(system).current().toString())
        .contains("tidemark reader resume --topic __machines.expiring outbox/notes");
    result(client.updateReader(0, new SetStatus(client.reader(), Registration.Status.ACTIVE)));
    await().atMost(LONG).until(() -> received.contains("after the gap"));
    result(outbox.stop());
  }

  private static long eventsAfterCompaction(MachineType<?, ?> type) {
    result(kit.client().admin().compact(type.topic()));
    return kit
        .read(
            type.topic(),
            (topic, it) -> StandardCharsets.ISO_8859_1.decode(it).toString(),
            IsolationLevel.READ_COMMITTED)
        .stream()
        .filter(it -> it != null && it.contains("padding"))
        .count();
  }

  @Test
  @Tag("long")
  void each_event_is_published_once_despite_an_outbox_stop_a_compaction_and_a_leader_crash() {
    var type = type("notes");
    try (TidemarkTestKit nodes =
        TidemarkTestKit.threeNodes().onStart((id, it) -> Machines.get(it).init(type)).start()) {
      nodes.createTopic("notes", 1);
      MachineSet<?, String> first = Machines.get(nodes.node(1)).init(type);
      publish(nodes.node(1), type).stop();
      write(first, "a", "1", "2", "", "3");
      result(nodes.client().admin().compact(type.topic()));
      int leader = nodes.leader(type, "a");
      ActorSystem<?> other = nodes.node(leader % 3 + 1);
      publish(nodes.node(leader), type);
      SharedNode.awaitMessages(nodes, "notes", 4);

      write(first, "a", "4");
      nodes.kill(leader);
      publish(other, type);
      write(Machines.get(other).init(type), "a", "5");

      assertEquals(
          List.of("a=1", "a=2", "a=", "a=3", "a=4", "a=5"),
          SharedNode.awaitMessages(nodes, "notes", 6));
    }
  }

  @Test
  @Tag("long")
  void
      a_machine_type_cannot_be_removed_until_its_outbox_has_published_the_events_of_deleted_machines() {
    var type = type("retired");
    try (TidemarkTestKit node = TidemarkTestKit.singleNode().start()) {
      node.createTopic("retired", 1);
      result(publish(node.node(1), type).stop());
      write(Machines.get(node.node(1)).init(type), "a", "closed", "");
      restartWithoutTypes(node);

      assertMessageContains(
          failureOf(node.client().admin().removeMachineType("retired")),
          "the outbox 'notes' has not published");

      publish(node.node(1), type);
      assertEquals(List.of("a=closed", "a="), SharedNode.awaitMessages(node, "retired", 2));
      restartWithoutTypes(node);
      result(node.client().admin().removeMachineType("retired"));
    }
  }

  private static void restartWithoutTypes(TidemarkTestKit node) {
    node.stop(1);
    node.restart(1);
    node.awaitReady(1);
  }

  @Test
  void starting_an_outbox_that_is_already_running_on_the_node_is_rejected() {
    var type = type("twice");
    Outbox first = publish(system, type);
    assertThrows(IllegalStateException.class, () -> publish(system, type));
    first.stop();
    Outbox second = publish(system, type);
    first.stop();
    assertThrows(IllegalStateException.class, () -> publish(system, type));
    second.stop();
  }
}
