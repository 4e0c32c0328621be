package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.persistence.query.Offset;
import akka.stream.KillSwitches;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.jvm.Seeds;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** The journal on three nodes. Its users run on node 1, while the other two are killed in turns. */
@Tag("long")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class JournalFailoverTest {
  private static final int KILLS = Integer.getInteger("tidemark.journal.kills", 2);
  private static final int HISTORY = Integer.getInteger("tidemark.journal.history", 50_000);

  private static TidemarkTestKit kit;
  private static ActorSystem<Void> node;

  @BeforeAll
  static void start() {
    kit = TidemarkTestKit.threeNodes().withSettings(SharedNode.SETTINGS).start();
    node = kit.node(1);
    notebook("first").write("a");
    kit.awaitInSync("__journal");
  }

  @AfterAll
  static void stop() {
    kit.close();
  }

  private static Notebook notebook(String id) {
    return Notebook.of(node, id, "", "");
  }

  /** Repeats the work until the kills have ended. */
  private static void duringKills(int kills, Runnable work) {
    CompletableFuture<Void> killer =
        CompletableFuture.runAsync(
            () -> {
              for (int i = 0; i < kills; i++) {
                int victim = awaitLeaderOtherThanNode1();
                kit.kill(victim);
                kit.restart(victim);
                kit.awaitInSync("__journal");
              }
            },
            task -> new Thread(task).start());
    try {
      do {
        work.run();
      } while (!killer.isDone());
    } finally {
      killer.join();
    }
  }

  private static int awaitLeaderOtherThanNode1() {
    for (int partition = 0; partition < JournalTopic.MAX_PARTITIONS; partition++) {
      kit.client()
          .admin()
          .electPreferredLeader("__journal", partition)
          .toCompletableFuture()
          .handle((done, failure) -> 0)
          .join();
    }
    int partition = Math.floorMod(Seeds.ofThisRun(), JournalTopic.MAX_PARTITIONS);
    return IntStream.range(0, JournalTopic.MAX_PARTITIONS)
        .map(it -> kit.leader("__journal", (partition + it) % JournalTopic.MAX_PARTITIONS))
        .filter(it -> it != 1)
        .findFirst()
        .orElseThrow();
  }

  @TestFactory
  List<DynamicTest> all_suites_pass_on_a_node_without_replicas_while_leaders_are_killed(
      @TempDir Path directory) {
    List<DynamicTest> outcomes = new ArrayList<>();
    try (ClassicNode fourth = ClassicNode.start(node, directory, false)) {
      duringKills(
          KILLS,
          () -> {
            outcomes.addAll(TckNode.run(JournalTckTest.class, fourth.system()));
            outcomes.addAll(TckNode.run(SnapshotStoreTckTest.class, fourth.system()));
            outcomes.addAll(TckNode.run(PerformanceTck.class, fourth.system()));
            assertAll(
                DurableStateTck.tests(Adapter.toTyped(fourth.system()))
                    .map(DynamicTest::getExecutable));
          });
    }
    return outcomes;
  }

  /** Checks scenario j08. */
  @Test
  void killing_a_leader_loses_no_large_snapshot_and_a_live_query_emits_each_event_exactly_once() {
    List<String> emitted = new CopyOnWriteArrayList<>();
    var query =
        JournalQueries.get(node)
            .<String>eventsBySlices("Letter", 0, 1023, Offset.noOffset())
            .viaMat(KillSwitches.single(), Keep.right())
            .to(Sink.foreach(envelope -> emitted.add(envelope.event())))
            .run(node);
    List<String> letters = new ArrayList<>();
    duringKills(
        1,
        () -> {
          String id = "Letter|" + letters.size() * 7919;
          String snapshot = id + "x".repeat(20 << 20);
          notebook(id).write(id).storeSnapshot(snapshot);
          letters.add(id);
          assertTrue(List.of(snapshot).equals(notebook(id).recovered()));
        });
    notebook("Letter|last").write("last");
    letters.add("last");

    Awaitility.await().atMost(Duration.ofSeconds(90)).until(() -> emitted.containsAll(letters));

    assertThat(emitted).containsExactlyInAnyOrderElementsOf(letters);
    query.shutdown();
  }

  /** Checks scenario j12. */
  @Test
  void a_long_history_is_replayed_in_order_with_a_bounded_mailbox() {
    Notebook notebook = notebook("j12");
    for (int i = 0; i < HISTORY; i += 1_000) {
      notebook.write(IntStream.range(i, i + 1_000).boxed().toArray());
    }
    SlowReader.Result result = SlowReader.recover(node, "j12");

    assertEquals(HISTORY, result.events());
    assertThat(result.longestQueue()).as(result::toString).isLessThan(15_000);
  }

  private static void moveFirstPartition(List<Integer> to) {
    var admin = kit.client().admin();
    SharedNode.result(admin.reassignPartition("__journal", 0, to));
    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () ->
                SharedNode.result(admin.describeTopic("__journal"))
                    .partitions()
                    .get(0)
                    .replicas()
                    .equals(to));
  }

  /** Runs first, because the others leave large snapshots to move, and a stopped fourth node. */
  @Test
  @Order(1)
  void a_leaderless_partition_does_not_block_the_entities_of_other_partitions() {
    List<String> ids =
        IntStream.iterate(0, it -> it + 1)
            .mapToObj(it -> "stalled" + it)
            .filter(it -> JournalTopic.DEFAULT.partitionOf(StreamId.Kind.EVENTS.of(it)) == 0)
            .limit(120)
            .toList();
    Notebook stalled = notebook(ids.get(0)).write(1);
    moveFirstPartition(List.of(3));
    kit.kill(3);
    try {
      var write = stalled.writeAsync(2).toCompletableFuture();
      ids.forEach(JournalFailoverTest::notebook);

      notebook("h").write(1);

      assertFalse(write.isDone());
    } finally {
      kit.restart(3);
      moveFirstPartition(List.of(1, 2, 3));
      kit.awaitInSync("__journal");
    }
  }
}
