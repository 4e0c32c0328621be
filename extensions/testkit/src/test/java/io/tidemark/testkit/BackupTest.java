package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.BackupAdmin;
import io.tidemark.client.BackupException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.RestoreOptions;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.Acl;
import io.tidemark.common.Backup;
import io.tidemark.common.BackupCheckResult;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.store.EventStore;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups and restores of single nodes, with a directory as the store. */
class BackupTest {

  record Add(long n) implements Command<Long, Long> {}

  record Added(long n) {}

  private static final MachineType<Added, Long> COUNTER =
      MachineType.<Added, Long>of("counter", 0L)
          .withPartitions(1)
          .onCommand(
              Add.class,
              (sum, add, effect) -> effect.persist(new Added(add.n())).thenReply(now -> now))
          .onEvent(Added.class, (sum, added) -> sum + added.n());

  private static final Acl RULE =
      Acl.allow("User:ann", Acl.Operation.READ, Acl.Resource.TOPIC, "orders");

  @TempDir static Path store;

  private static TidemarkTestKit source;
  private static BackupAdmin backups;
  private static Backup first;
  private static UUID ordersId;

  static String settings(Path store) {
    return """
        tidemark.backup { url = "%s", interval = 1 day }
        tidemark.replication.retention-check-interval = 1 day
        """
        .formatted(store.toUri());
  }

  static ProducerSettings<String, String> producer(TidemarkTestKit kit) {
    return ProducerSettings.create(kit.client(), Serializer.string(), Serializer.string());
  }

  static void write(TidemarkTestKit kit, String topic, String... values) {
    Producer<String, String> producer = Producer.create(producer(kit));
    Stream.of(values)
        .forEach(it -> await(producer.send(new ProducerRecord<>(topic, 0, "key", it))));
    await(producer.close());
  }

  static List<String> read(TidemarkTestKit kit, String topic) {
    return kit.read(topic, Deserializer.string(), IsolationLevel.READ_COMMITTED);
  }

  static void assertFails(CompletionStage<?> call, String... parts) {
    Throwable failure = assertThrows(CompletionException.class, () -> await(call)).getCause();
    assertInstanceOf(BackupException.class, failure);
    Stream.of(parts)
        .forEach(it -> assertTrue(failure.getMessage().contains(it), failure::toString));
  }

  /** The files of a topic's objects. */
  static List<Path> objectsOf(Path store, UUID topicId) throws IOException {
    try (Stream<Path> all = Files.walk(store)) {
      return all.filter(
              it -> it.toString().contains(topicId.toString()) && it.toString().endsWith(".log"))
          .sorted()
          .toList();
    }
  }

  private static long add(TidemarkTestKit kit, long n) {
    return await(Machines.get(kit.node(1)).init(COUNTER).refFor("visits").ask(new Add(n)));
  }

  private static EventStore journal(TidemarkTestKit kit) {
    return new EventStore(Services.of(Node.of(kit.node(1))).journal());
  }

  /** Fails unless the entity has exactly the events before this one. */
  private static void persist(TidemarkTestKit kit, long sequenceNr) {
    SerializedPayload payload = new SerializedPayload(4, "", ByteBuffer.allocate(1));
    var event = new StoredEvent(sequenceNr, 0, "writer", "", List.of(), payload, Optional.empty());
    await(
        journal(kit)
            .append(
                "cart", sequenceNr - 1, List.of(journal(kit).encodeWrite("cart", List.of(event)))));
  }

  @BeforeAll
  static void backUpAndChange() {
    source =
        TidemarkTestKit.singleNode()
            .withSettings(settings(store))
            .withSettings("tidemark.backup.object-size = 2 KiB")
            .start();
    TidemarkAdmin admin = source.client().admin();
    backups = admin.backups();
    source.createTopic("orders", 2, Map.of("max-message-bytes", "4000"));
    source.createTopic("prices", 1, Map.of("cleanup-policy", "compact"));
    source.createTopic("gone", 1);
    ordersId = await(admin.describeTopic("orders")).topicId();
    write(source, "orders", "a", "b");
    write(source, "prices", "old");
    write(source, "gone", "back");
    await(admin.acls().create(List.of(RULE)));
    await(admin.setGroupOffsets("billing", Map.of(new TopicPartition("orders", 0), 1L)));
    add(source, 5);
    persist(source, 1);
    first = await(backups.take(progress -> {}));

    write(source, "orders", "late");
    write(source, "prices", "new");
    add(source, 100);
    persist(source, 2);
    await(admin.deleteTopic("gone"));
    await(admin.compact("prices"));
    await(backups.take(progress -> {}));
  }

  @AfterAll
  static void stop() {
    source.close();
  }

  @Test
  void the_list_and_the_status_show_the_complete_backups() {
    List<Backup> all = await(backups.list(""));

    assertThat(all).contains(first);
    assertThat(all.size()).as(all::toString).isGreaterThanOrEqualTo(2);
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> await(backups.status()).lastCompleteMs() > first.timeMs());
  }

  /** Checks scenario a07. */
  @Test
  void a_deleted_topic_and_a_compacted_away_value_are_restored_under_new_topic_names() {
    RestoreOptions earlier = RestoreOptions.from("").at(first.time());

    await(backups.restore(earlier.topic("gone", "found"), progress -> {}));
    await(backups.restore(earlier.topic("prices", "old-prices"), progress -> {}));
    await(backups.restore(earlier.topic("prices", "old-prices"), progress -> {}));
    write(source, "found", "more");

    assertEquals(List.of("back", "more"), read(source, "found"));
    assertEquals(List.of("old"), read(source, "old-prices"));
    assertEquals(List.of("new"), read(source, "prices"));
  }

  @Test
  @Tag("long")
  void restoring_a_deleted_topic_includes_records_written_after_the_last_backup() {
    source.createTopic("mistake", 1);
    write(source, "mistake", "last");

    await(source.client().admin().deleteTopic("mistake"));
    await(backups.restore(RestoreOptions.from("").topic("mistake", "rescued"), progress -> {}));

    assertEquals(List.of("last"), read(source, "rescued"));
  }

  @Test
  void a_restore_that_would_overwrite_data_or_finds_no_backup_fails_with_the_reason() {
    RestoreOptions own = RestoreOptions.from("");

    assertFails(backups.restore(own, it -> {}), "cannot restore into this cluster");
    assertFails(
        backups.restore(own.topic("prices", "orders"), it -> {}), "'orders' already exists");
    assertFails(backups.restore(own.topic("gone", "again"), it -> {}), "no topic 'gone'");
    assertFails(
        backups.restore(own.at(Instant.EPOCH).topic("orders", "again"), it -> {}),
        "no backup",
        "1970");
    assertFails(backups.list("ftp://nowhere"), "ftp");
    assertEquals(List.of("a", "b", "late"), read(source, "orders"));
  }

  @Test
  @Tag("long")
  void a_compacted_topic_is_restored_from_its_base_object_without_the_replaced_values() {
    source.createTopic("stock", 1, Map.of("cleanup-policy", "compact"));
    write(source, "stock", Collections.nCopies(20, "x".repeat(1_000)).toArray(String[]::new));
    write(source, "stock", "last");
    await(backups.take(progress -> {}));
    await(source.client().admin().compact("stock"));
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .until(
            () -> {
              try (Stream<Path> all = Files.walk(store)) {
                return all.anyMatch(it -> it.toString().endsWith(".base"));
              }
            });

    await(backups.restore(RestoreOptions.from("").topic("stock", "old-stock"), progress -> {}));

    assertEquals(List.of("last"), read(source, "old-stock"));
  }

  /** Checks scenario a10. */
  @Test
  @Tag("long")
  void verify_reports_damaged_and_missing_objects_and_the_next_backup_repairs_a_damaged_object()
      throws IOException {
    Path object = objectsOf(store, ordersId).get(0);
    byte[] flipped = Files.readAllBytes(object);
    flipped[30] ^= 1;

    Files.write(object, flipped);
    BackupCheckResult damaged = await(backups.verify("", progress -> {}));
    await(backups.take(progress -> {}));
    BackupCheckResult whole = await(backups.verify("", progress -> {}));
    for (Path each : objectsOf(store, ordersId)) {
      Files.deleteIfExists(each);
    }
    BackupCheckResult missing = await(backups.verify("", progress -> {}));
    await(backups.take(progress -> {}));

    assertTrue(
        damaged.problems().toString().contains(object.getFileName() + " is damaged"),
        damaged::toString);
    assertTrue(
        missing.problems().toString().matches(".*offset 0 in .*" + ordersId + "-0.* is missing.*"),
        missing::toString);
    assertEquals(List.of(), whole.problems());
    assertThat(whole.objects()).as(whole::toString).isGreaterThanOrEqualTo(5);
  }

  @Test
  @Tag("long")
  void the_next_backup_uploads_a_lost_object_again() throws IOException {
    source.createTopic("ledger", 1);
    UUID id = await(source.client().admin().describeTopic("ledger")).topicId();
    write(source, "ledger", "entry");
    await(backups.take(progress -> {}));

    Files.delete(objectsOf(store, id).get(0));

    await(backups.take(progress -> {}));

    assertEquals(List.of(), await(backups.verify("", progress -> {})).problems());
  }

  @Test
  @Tag("long")
  void
      a_full_restore_is_rejected_if_the_cluster_has_state_machines_group_offsets_or_used_entities() {
    try (TidemarkTestKit target = TidemarkTestKit.singleNode().start()) {
      TidemarkAdmin admin = target.client().admin();
      RestoreOptions restore = RestoreOptions.from(store.toString()).at(first.time());
      target.createTopic("orders", 1);
      assertFails(admin.backups().take(it -> {}), "tidemark.backup.url");

      add(target, 1);
      assertFails(admin.backups().restore(restore, it -> {}), COUNTER.topic() + "' has records");
      target.kill(1);
      target.restart(1);
      target.awaitReady(1);
      await(admin.removeMachineType(COUNTER.name()));
      await(admin.setGroupOffsets("early", Map.of(new TopicPartition("orders", 0), 0L)));

      assertFails(admin.backups().restore(restore, it -> {}), "'__consumer_offsets' has records");
      await(journal(target).readHead("cart"));
      assertFails(
          admin.backups().restore(restore, it -> {}),
          "entities have used",
          "tidemark.restore.from");
    }
  }

  @Test
  @Tag("long")
  void
      a_full_restore_into_a_started_but_empty_cluster_recovers_topics_acls_offsets_machines_and_entities() {
    try (TidemarkTestKit target = TidemarkTestKit.singleNode().start()) {
      TidemarkAdmin admin = target.client().admin();
      target.createTopic("orders", 1);
      Machines.get(target.node(1)).init(COUNTER);
      target.awaitInSync(COUNTER.topic());
      await(admin.listGroups());

      assertEquals(
          first,
          await(
              admin
                  .backups()
                  .restore(RestoreOptions.from(store.toString()).at(first.time()), it -> {})));
      await(admin.backups().finishRestore());

      assertEquals(ordersId, await(admin.describeTopic("orders")).topicId());
      assertEquals(
          await(source.client().admin().describeTopicConfigs("orders")),
          await(admin.describeTopicConfigs("orders")));
      assertEquals(List.of(RULE), await(admin.acls().list()));
      assertEquals(
          1,
          await(admin.describeGroup("billing"))
              .partitions()
              .get(new TopicPartition("orders", 0))
              .committed());
      assertEquals(6, add(target, 1));

      persist(target, 2);
      write(target, "orders", "c");
      assertEquals(List.of("a", "b", "c"), read(target, "orders"));
      assertEquals(List.of("back"), read(target, "gone"));
    }
  }
}
