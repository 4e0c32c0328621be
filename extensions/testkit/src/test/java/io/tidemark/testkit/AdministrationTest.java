package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.ReadException;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.GroupState;
import io.tidemark.common.TidemarkException;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
@Timeout(180)
class AdministrationTest {
  @RegisterExtension static final TidemarkTestKit KIT = TidemarkTestKit.threeNodes();

  private final TidemarkAdmin admin = KIT.client().admin();
  private final Producer<String, String> producer =
      Producer.create(
          ProducerSettings.create(KIT.client(), Serializer.string(), Serializer.string()));

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get();
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(50))
        .atMost(Duration.ofMinutes(3))
        .until(condition);
  }

  private UUID create(NewTopic topic) throws Exception {
    UUID id = get(admin.createTopic(topic));
    for (int node : List.of(1, 2, 3)) {
      await(() -> Node.of(KIT.node(node)).broker().image().topicsById().containsKey(id));
    }
    return id;
  }

  private void write(String topic, String... values) throws Exception {
    for (String value : values) {
      get(producer.send(new ProducerRecord<>(topic, value, value)));
    }
  }

  /** An erased log keeps two small files, which say that it is empty. */
  private static boolean hasFiles(int node, UUID topic) throws IOException {
    try (Stream<Path> files =
        Files.walk(
            Path.of(KIT.node(node).settings().config().getString("tidemark.storage.directory")))) {
      return files.anyMatch(
          it ->
              it.toString().contains(topic.toString())
                  && it.toFile().isFile()
                  && it.toFile().length() > 1_000);
    } catch (UncheckedIOException deletedMeanwhile) {
      return true;
    }
  }

  @Test
  void a_deleted_topic_is_erased_from_all_disks_including_a_node_that_was_down() throws Exception {
    UUID id = create(NewTopic.of("deleted", 3, 3));
    write("deleted", "a".repeat(2_000), "b".repeat(2_000));
    await(() -> hasFiles(3, id));
    KIT.stop(3);
    get(admin.deleteTopic("deleted"));
    KIT.restart(3);
    await(() -> !hasFiles(1, id) && !hasFiles(2, id) && !hasFiles(3, id));
  }

  @Test
  void a_running_producer_and_consumer_continue_from_the_start_of_a_recreated_topic()
      throws Exception {
    create(NewTopic.assigned("again", List.of(List.of(1, 2), List.of(2, 3), List.of(3, 1))));
    get(admin.reassignPartition("again", 0, List.of(2, 1)));
    get(admin.electPreferredLeader("again", 0));
    List<String> read = new CopyOnWriteArrayList<>();
    Consumer.plainSource(
            ConsumerSettings.create(KIT.client(), Deserializer.string(), Deserializer.string())
                .withOffsetReset(ConsumerSettings.OffsetReset.EARLIEST),
            Subscriptions.assignmentFromEarliest(new TopicPartition("again", 0)))
        .runForeach(it -> read.add(it.value()), KIT.system());
    get(producer.send(new ProducerRecord<>("again", 0, "key", "old")));
    await(() -> read.size() == 1);

    get(admin.deleteTopic("again"));
    create(NewTopic.of("again", 1, 3));
    get(producer.send(new ProducerRecord<>("again", 0, "key", "new")));
    write("again", "a", "b", "c", "d");

    await(() -> read.contains("d"));
    assertEquals(List.of("old", "new", "a", "b", "c", "d"), read);
  }

  @Test
  void changed_topic_settings_and_added_partitions_take_effect_for_a_running_producer()
      throws Exception {
    get(admin.validateTopic(NewTopic.of("changed", 1, 3)));
    create(NewTopic.of("changed", 1, 3).withConfigs(Map.of("retention-time", "1 d")));
    write("changed", "x".repeat(2_000));
    get(
        admin.alterTopicConfigs(
            "changed", Map.of("max-message-bytes", "1024"), List.of("retention-time")));
    get(admin.createPartitions("changed", 2, List.of()));

    assertEquals("unlimited", get(admin.describeTopicConfigs("changed")).get("retention-time"));
    await(() -> !isWritten(new ProducerRecord<>("changed", 0, "key", "x".repeat(2_000))));
    await(() -> isWritten(new ProducerRecord<>("changed", 1, "key", "small")));
  }

  private static ErrorCode errorOf(CompletionStage<?> stage) {
    return ((TidemarkException) assertThrows(ExecutionException.class, () -> get(stage)).getCause())
        .error();
  }

  @Test
  void ensure_topic_lengthens_a_retention_but_never_shortens_it() throws Exception {
    NewTopic topic = NewTopic.of("ensured", 1);
    UUID id = create(topic.withConfigs(Map.of("retention-time", "7 d")));

    for (String retention : List.of("30 d", "1 d")) {
      NewTopic declared = topic.withConfigs(Map.of("retention-time", retention));
      assertEquals(id, get(KIT.client().ensureTopic(declared)));
      assertEquals("30 d", get(admin.describeTopicConfigs("ensured")).get("retention-time"));
    }
  }

  @Test
  void impossible_replicas_and_a_missing_partition_fail_with_their_own_errors() throws Exception {
    create(NewTopic.of("single", 1));

    assertEquals(
        ErrorCode.INVALID_REPLICATION_FACTOR,
        errorOf(KIT.client().ensureTopic(NewTopic.of("eleven", 1, 11))));
    for (String topic : List.of("single", "missing")) {
      assertThatThrownBy(() -> get(admin.deleteRecords(topic, 1, -1)))
          .hasCauseInstanceOf(ReadException.class)
          .hasMessageContaining("this partition does not exist");
    }
  }

  @Test
  void a_compacted_topic_grows_only_while_it_is_empty() throws Exception {
    create(NewTopic.of("keyed", 3).withConfigs(Map.of("cleanup-policy", "compact")));
    get(admin.createPartitions("keyed", 4, List.of()));
    write("keyed", "a");

    assertEquals(
        ErrorCode.INVALID_PARTITIONS, errorOf(admin.createPartitions("keyed", 5, List.of())));
  }

  private boolean isWritten(ProducerRecord<String, String> record) throws Exception {
    return get(producer.send(record).handle((written, failure) -> failure == null));
  }

  @Test
  void an_unclean_election_makes_a_replica_outside_the_isr_the_leader() throws Exception {
    // Another test may just have restarted this node.
    KIT.awaitReady(3);
    create(NewTopic.assigned("unclean", List.of(List.of(3))));
    write("unclean", "lost");
    KIT.stop(3);
    get(admin.reassignPartition("unclean", 0, List.of(3, 2)));
    await(() -> get(admin.describeBrokers()).get(2).fenced());
    get(admin.electUncleanLeader("unclean", 0));
    assertEquals(2, KIT.awaitOtherLeader("unclean", 0, 3));
    KIT.restart(3);
  }

  @Test
  void groups_are_listed_and_deleted() throws Exception {
    create(NewTopic.of("read", 1, 3));
    for (String group : List.of("one", "two")) {
      get(admin.setGroupOffsets(group, Map.of(new TopicPartition("read", 0), 0L)));
    }
    await(
        () ->
            get(admin.listGroups())
                .equals(Map.of("one", GroupState.EMPTY, "two", GroupState.EMPTY)));
    get(admin.deleteGroup("one"));
    get(admin.deleteGroupOffsets("two", "read"));
    assertEquals(Map.of(), get(admin.listGroups()));
  }

  @Test
  void a_removed_voter_becomes_an_observer_and_can_be_added_again() throws Exception {
    int follower = get(admin.describeQuorum()).leaderId() % 3 + 1;
    get(admin.removeVoter(follower));
    await(() -> get(admin.describeQuorum()).observers().size() == 1);
    get(admin.addVoter(follower));
    assertEquals(3, get(admin.describeQuorum()).voters().size());
  }
}
