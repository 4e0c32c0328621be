package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.persistence.journal.Tagged;
import akka.persistence.query.EventEnvelope;
import akka.persistence.query.Offset;
import akka.persistence.state.DurableStateStoreRegistry;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.RestoreOptions;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A journal whose settings name no number of partitions uses that of its topic. */
@Tag("long")
class JournalPartitionCountTest {
  private static final String SETTINGS =
      """
      include required(classpath("tidemark-journal.conf"))
      akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
      """;
  private static final String FOUR_PARTITIONS = "tidemark.entities.partitions = 4";

  /** The multiplier spreads the IDs over all slices. */
  private static final List<String> IDS =
      IntStream.range(0, 40).mapToObj(it -> "Note|" + it * 7919).toList();

  @Test
  void entities_states_and_queries_continue_after_a_restart_without_a_number() {
    AtomicReference<String> number = new AtomicReference<>(FOUR_PARTITIONS);
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode().withSettings(node -> SETTINGS + number.get()).start()) {
      writeFirstEvents(kit.node(1));
      Offset offset =
          all(kit.node(1), taggedEvents(kit.node(1), Offset.noOffset())).getLast().offset();

      number.set("");
      ActorSystem<Void> system = restart(kit);
      // These queries are built before the node can know the number.
      var sinceOffset = taggedEvents(system, offset);
      var ids = JournalQueries.get(system).currentPersistenceIds();

      assertThat(all(system, ids)).containsExactlyInAnyOrderElementsOf(IDS);
      assertRecoversAndWritesMore(system);
      assertThat(all(system, sinceOffset))
          .hasSize(IDS.size())
          .allMatch(it -> it.event().equals("third"));
      result(ReplicatedJournal.get(system).purge(IDS.getLast()));
      assertThat(notebook(system, IDS.getLast()).recovered()).isEmpty();
      assertThat(partitionsOf(kit)).isEqualTo(4);

      number.set("tidemark.entities.partitions = 16");
      assertThat(failureOf(states(restart(kit)).getObject(IDS.getFirst())))
          .hasMessageContainingAll("partitions = 16", "has 4");
    }
  }

  @Test
  void a_restored_journal_keeps_its_number_in_a_cluster_that_names_none(@TempDir Path store) {
    try (TidemarkTestKit source =
        TidemarkTestKit.singleNode()
            .withSettings(SETTINGS + FOUR_PARTITIONS)
            .withSettings("tidemark.backup.url = \"%s\"".formatted(store.toUri()))
            .start()) {
      writeFirstEvents(source.node(1));
      result(source.client().admin().backups().take(progress -> {}));
    }
    try (TidemarkTestKit target = TidemarkTestKit.singleNode().withSettings(SETTINGS).start()) {
      // Building a query must not create the topic, which would prevent the restore.
      var events = taggedEvents(target.node(1), Offset.noOffset());
      var backups = target.client().admin().backups();

      result(backups.restore(RestoreOptions.from(store.toString()), progress -> {}));
      result(backups.finishRestore());

      assertThat(all(target.node(1), events)).hasSize(IDS.size());
      assertRecoversAndWritesMore(target.node(1));
    }
  }

  @Test
  void while_the_number_is_unknown_a_request_times_out_and_a_live_query_waits() {
    try (TidemarkTestKit kit = TidemarkTestKit.threeNodes().withSettings(SETTINGS).start()) {
      kit.stop(3);
      kit.stop(2);
      ActorSystem<Void> system = kit.node(1);
      var firstEvent =
          JournalQueries.get(system)
              .eventsByTag("notes", Offset.noOffset())
              .runWith(Sink.head(), system);

      assertThat(failureOf(states(system).getObject(IDS.getFirst())))
          .isInstanceOf(JournalException.class)
          .hasMessageContainingAll("__journal", "has not answered", "Nothing was written");
      kit.restart(2);
      kit.restart(3);
      kit.awaitReady(2);
      kit.awaitReady(3);
      notebook(system, IDS.getFirst()).write(tagged("first"));

      assertThat(result(firstEvent).event()).isEqualTo("first");
    }
  }

  @Test
  void a_request_that_waits_for_the_number_fails_as_closed_when_its_node_stops() {
    try (TidemarkTestKit kit = TidemarkTestKit.threeNodes().withSettings(SETTINGS).start()) {
      kit.stop(3);
      kit.stop(2);
      // After this timeout, the plugin has started, so the next request waits for the number only.
      failureOf(states(kit.node(1)).getObject(IDS.getFirst()));
      var state = states(kit.node(1)).getObject(IDS.getFirst());

      kit.kill(1);

      assertThat(failureOf(state))
          .isInstanceOfSatisfying(
              JournalException.class,
              it -> assertThat(it.error()).isEqualTo(ErrorCode.CLIENT_CLOSED));
    }
  }

  @Test
  void a_number_that_only_one_plugin_names_applies_to_the_whole_journal() {
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode()
            .withSettings(SETTINGS + "copy = ${tidemark.entities.query} { partitions = 2 }")
            .start()) {
      notebook(kit.node(1), IDS.getFirst()).write("first");

      assertThat(partitionsOf(kit)).isEqualTo(2);
    }
  }

  @Test
  void entities_without_a_number_run_on_the_leaders_of_the_stored_partitions() {
    EntityTypeKey<String> type = EntityTypeKey.create(String.class, "Note");
    Map<String, Integer> nodeOfEntity = new ConcurrentHashMap<>();
    AtomicReference<String> number = new AtomicReference<>(FOUR_PARTITIONS);
    try (TidemarkTestKit kit =
        TidemarkTestKit.threeNodes().withSettings(node -> SETTINGS + number.get()).start()) {
      writeFirstEvents(kit.node(1));
      number.set("");
      for (int node = 1; node <= 3; node++) {
        kit.stop(node);
        kit.restart(node);
        kit.awaitReady(node);
      }
      for (int node : List.of(1, 2, 3)) {
        JournalSharding.init(
            kit.node(node),
            Entity.of(
                type,
                entity ->
                    Behaviors.receiveMessage(
                        persistenceId -> {
                          nodeOfEntity.put(persistenceId, node);
                          return Behaviors.same();
                        })));
      }

      JournalTopic journal = new JournalTopic("__journal", 4);
      await()
          .atMost(Duration.ofMinutes(2))
          .untilAsserted(
              () -> {
                ClusterSharding sharding = ClusterSharding.get(kit.node(1));
                IDS.forEach(
                    id -> sharding.entityRefFor(type, id.substring("Note|".length())).tell(id));
                for (String id : IDS) {
                  int partition = journal.partitionOf(StreamId.Kind.EVENTS.of(id));
                  assertThat(nodeOfEntity).containsEntry(id, kit.leader("__journal", partition));
                }
              });
      assertRecoversAndWritesMore(kit.node(2));
    }
  }

  private static void writeFirstEvents(ActorSystem<?> system) {
    for (String id : IDS) {
      notebook(system, id).write("first").storeSnapshot("snapshot").write(tagged("second"));
      result(states(system).upsertObject(id, 1, "state of " + id, ""));
    }
  }

  private static void assertRecoversAndWritesMore(ActorSystem<?> system) {
    for (String id : IDS) {
      Notebook notebook = notebook(system, id);
      assertThat(notebook.recovered()).isEqualTo(List.of("snapshot", "second"));
      notebook.write(tagged("third"));
      assertThat(result(states(system).getObject(id)).value()).contains("state of " + id);
      result(states(system).upsertObject(id, 2, "changed", ""));
    }
  }

  private static Tagged tagged(String event) {
    return new Tagged(event, Set.of("notes"));
  }

  private static Source<EventEnvelope, NotUsed> taggedEvents(ActorSystem<?> system, Offset offset) {
    return JournalQueries.get(system).currentEventsByTag("notes", offset);
  }

  private static Notebook notebook(ActorSystem<?> system, String id) {
    return Notebook.of(system, id, "", "");
  }

  private static JournalDurableStateStore states(ActorSystem<?> system) {
    return DurableStateStoreRegistry.get(system)
        .getDurableStateStoreFor(JournalDurableStateStore.class, ReplicatedJournal.STATE_STORE);
  }

  private static <T> List<T> all(ActorSystem<?> system, Source<T, NotUsed> source) {
    return result(source.runWith(Sink.seq(), system));
  }

  private static ActorSystem<Void> restart(TidemarkTestKit kit) {
    kit.stop(1);
    kit.restart(1);
    return kit.node(1);
  }

  private static int partitionsOf(TidemarkTestKit kit) {
    return result(kit.client().admin().describeTopic("__journal")).partitions().size();
  }
}
