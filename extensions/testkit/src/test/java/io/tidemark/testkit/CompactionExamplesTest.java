package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.CompactionResult;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.GroupDescription;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerException;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.Table;
import io.tidemark.client.TableChange;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicException;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.SerializationException;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.assertj.core.util.Throwables;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The examples of compaction in docs/topics.md, and its promises about tables, on three nodes. */
@Timeout(180)
@Tag("long")
class CompactionExamplesTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.threeNodes();

  private static final Map<String, String> COMPACT =
      Map.of("cleanup-policy", "compact", "delete.retention.ms", "0");

  private final TidemarkClient tidemark = TIDEMARK.client();
  private final ActorSystem<Void> system = TIDEMARK.system();
  private final ProducerSettings<String, String> producerSettings =
      ProducerSettings.create(tidemark, Serializer.string(), Serializer.string());
  private final ConsumerSettings<String, String> reading =
      ConsumerSettings.create(tidemark, Deserializer.string(), Deserializer.string());
  private final Producer<String, String> producer = Producer.create(producerSettings);
  private final Map<String, String> shown = new ConcurrentHashMap<>();

  private void put(String topic, String key, String value) {
    await(producer.send(new ProducerRecord<>(topic, key, value)));
  }

  private void show(String key, String value) {
    shown.compute(key, (same, old) -> value);
  }

  private static <K, V> Map<K, V> contentOf(Table<K, V> table) {
    await(table.caughtUp());
    return table.snapshot();
  }

  private static List<String> valuesOf(String topic) {
    return TIDEMARK.read(topic, Deserializer.string(), IsolationLevel.READ_COMMITTED);
  }

  private static Throwable failureOf(CompletionStage<?> stage) {
    return assertThrows(CompletionException.class, stage.toCompletableFuture()::join).getCause();
  }

  /** One pass removes the older values, and a later one their tombstones. */
  private void removeTombstones(String topic) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> {
              await(tidemark.admin().compact(topic));
              return !valuesOf(topic).contains(null);
            });
  }

  @Test
  void a_table_has_the_latest_value_of_each_key_and_compaction_removes_older_values() {
    CompletionStage<UUID> created =
        tidemark.createTopic("prices", 3, 3, Map.of("cleanup-policy", "compact"));

    List<ProducerRecord<String, String>> updates =
        List.of(
            new ProducerRecord<>("prices", "tea", "2.50"),
            new ProducerRecord<>("prices", "tea", "2.80"), // replaces 2.50
            new ProducerRecord<>("prices", "cocoa", "3.10"),
            new ProducerRecord<>("prices", "cocoa", null)); // a tombstone: deletes the key
    CompletionStage<Done> written =
        created.thenCompose(
            topicId -> Source.from(updates).runWith(Producer.plainSink(producerSettings), system));
    await(written);

    Table<String, String> prices =
        Table.of(
            ConsumerSettings.create(tidemark, Deserializer.string(), Deserializer.string()),
            "prices");

    CompletionStage<Optional<String>> tea = prices.caughtUp().thenApply(done -> prices.get("tea"));

    CompletionStage<Done> changes =
        prices.changes().runForeach(change -> show(change.key(), change.value()), system);

    assertEquals(Optional.of("2.80"), await(tea));
    put("prices", "milk", "1.20");
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> shown.equals(Map.of("tea", "2.80", "milk", "1.20")));

    CompletionStage<CompactionResult> pass = tidemark.admin().compact("prices");

    assertEquals(9, await(pass).replicas().size());
    assertEquals(List.of(), await(pass).skipped());
    assertThat(await(pass).freedBytes()).as(await(pass)::toString).isGreaterThan(0);
    assertEquals(3, valuesOf("prices").size());
    prices.close();
    await(changes);
    assertThrows(IllegalStateException.class, () -> prices.get("tea"));
  }

  @Test
  void after_enabling_compaction_on_a_topic_a_tombstone_and_a_forced_compaction_erase_the_value() {
    TIDEMARK.createTopic("customers", 1);
    put("customers", "customer-7", "Ada Lovelace");
    assertThat(
            assertInstanceOf(TopicException.class, failureOf(tidemark.admin().compact("customers")))
                .getMessage())
        .contains("its cleanup-policy is 'delete'");

    Map<String, String> erasure =
        Map.of(
            "cleanup-policy",
            "compact",
            "max.compaction.lag.ms",
            String.valueOf(Duration.ofDays(7).toMillis()));
    CompletionStage<Done> changed =
        tidemark.admin().alterTopicConfigs("customers", erasure, List.of());

    await(changed);

    CompletionStage<Boolean> ranEverywhere =
        producer
            .send(new ProducerRecord<>("customers", "customer-7", null))
            .thenCompose(written -> tidemark.admin().compact("customers"))
            .thenApply(result -> result.skipped().isEmpty());

    assertTrue(await(ranEverywhere));
    assertEquals(1, valuesOf("customers").size());
    assertNull(valuesOf("customers").get(0));
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "ZSTD"})
  void a_compacted_topic_rejects_a_record_without_a_key(Compression compression) {
    String topic = "keys-" + compression;
    TIDEMARK.createTopic(topic, 1, COMPACT);
    var compressing = Producer.create(producerSettings.withCompression(compression));
    var failure =
        assertInstanceOf(
            ProducerException.class, failureOf(compressing.send(new ProducerRecord<>(topic, "1"))));
    assertEquals(ErrorCode.INVALID_RECORD, failure.error());
    assertTrue(failure.getMessage().matches(".*" + topic + ".*compacted.*no key.*"), topic);
    await(compressing.send(new ProducerRecord<>(topic, "", "2")));
    assertEquals(List.of("2"), valuesOf(topic));
  }

  @Test
  void records_without_a_key_or_from_the_future_do_not_affect_the_others_in_their_batch() {
    TIDEMARK.createTopic("mixed", 1, COMPACT);
    var shared = Producer.create(producerSettings.withCompression(Compression.LZ4));
    List<String> valid = new ArrayList<>();

    for (int i = 0; i < 200; i++) {
      String key = i % 50 == 0 ? null : "key-" + i;
      long timestamp = i % 50 == 1 ? Long.MAX_VALUE : ProducerRecord.SEND_TIME;
      shared.send(new ProducerRecord<>("mixed", 0, timestamp, key, "value-" + i, List.of()));
      if (i % 50 > 1) {
        valid.add("value-" + i);
      }
    }
    await(shared.close());

    assertEquals(valid, valuesOf("mixed"));
  }

  @Test
  void a_table_shows_only_committed_transactions() {
    TIDEMARK.createTopic("balances", 1, COMPACT);
    put("balances", "alice", "100");
    var bank = Producer.create(producerSettings.withTransactionalId("bank"));
    CompletableFuture<Void> body = new CompletableFuture<>();
    CompletableFuture<Object> written = new CompletableFuture<>();
    var aborted =
        bank.transactAsync(
            it -> {
              it.send(new ProducerRecord<>("balances", "alice", "0")).thenAccept(written::complete);
              return body;
            });
    await(written);
    try (var table = Table.of(reading, "balances")) {
      assertEquals(Map.of("alice", "100"), contentOf(table));
      body.completeExceptionally(new IllegalStateException("no cover"));
      await(aborted);
      await(bank.transact(it -> it.send(new ProducerRecord<>("balances", "bob", "5"))));
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> contentOf(table).equals(Map.of("alice", "100", "bob", "5")));
    }
  }

  @Test
  void readers_hide_open_and_aborted_transactions_unless_they_ask_for_them() {
    TIDEMARK.createTopic("transfers", 1);
    var bank = Producer.create(producerSettings.withTransactionalId("transfers"));
    CompletableFuture<Void> body = new CompletableFuture<>();
    CompletableFuture<Object> written = new CompletableFuture<>();
    var aborted =
        bank.transactAsync(
            it -> {
              it.send(new ProducerRecord<>("transfers", "alice", "-999"))
                  .thenAccept(written::complete);
              return body;
            });
    await(written);
    var readers =
        List.of(
            await(tidemark.reader("transfers", 0)),
            await(tidemark.reader("transfers", 0, "rack")),
            await(tidemark.replicaReader("transfers", 0, TIDEMARK.leader("transfers", 0))));
    readers.forEach(reader -> assertEquals(0, await(reader.latest())));
    body.completeExceptionally(new IllegalStateException("no cover"));
    await(aborted);
    long committed =
        await(producer.send(new ProducerRecord<>("transfers", "alice", "-100"))).offset();

    for (var reader : readers) {
      assertEquals(committed, await(reader.source(0).runWith(Sink.head(), system)).offset());
      reader.stop();
    }
    var uncommitted = await(tidemark.reader("transfers", 0, IsolationLevel.READ_UNCOMMITTED));
    assertEquals(0, await(uncommitted.source(0).runWith(Sink.head(), system)).offset());
    uncommitted.stop();
  }

  record OldKey(int id) {}

  record NewKey(int id, String region) {}

  @Test
  void a_table_fails_a_key_whose_tombstone_misses_the_record_from_before_a_field_was_added() {
    TIDEMARK.createTopic("rekeyed", 3, COMPACT);
    var before =
        Producer.create(
            ProducerSettings.create(tidemark, Serializer.json(OldKey.class), Serializer.string()));
    var after =
        Producer.create(
            ProducerSettings.create(tidemark, Serializer.json(NewKey.class), Serializer.string()));
    NewKey key = new NewKey(1, null);
    await(before.send(new ProducerRecord<>("rekeyed", new OldKey(1), "address")));
    await(after.send(new ProducerRecord<>("rekeyed", key, null)));
    var settings =
        ConsumerSettings.create(tidemark, Deserializer.json(NewKey.class), Deserializer.string());

    try (var table = Table.of(settings, "rekeyed")) {
      await(table.caughtUp());
      String failure = assertThrows(IllegalStateException.class, () -> table.get(key)).getMessage();
      assertTrue(failure.contains("different bytes"), failure);

      await(before.send(new ProducerRecord<>("rekeyed", new OldKey(1), null)));
      await(table.caughtUp());
      assertEquals(Map.of(), table.snapshot());
    }
  }

  @Test
  void a_table_follows_added_partitions_and_a_topic_that_is_created_again() {
    TIDEMARK.createTopic("stock", 1);
    try (var table = Table.of(reading, "stock")) {
      assertEquals(Map.of(), contentOf(table));
      await(tidemark.admin().createPartitions("stock", 2, List.of()));
      await(producer.send(new ProducerRecord<>("stock", 0, "cups", "1")));
      await(producer.send(new ProducerRecord<>("stock", 1, "cups", "2")));
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> table.snapshot().equals(Map.of("cups", "2")));

      await(tidemark.admin().deleteTopic("stock"));
      TIDEMARK.createTopic("stock", 1, COMPACT);
      await(Producer.create(producerSettings).send(new ProducerRecord<>("stock", 0, "pots", "3")));
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> contentOf(table).equals(Map.of("pots", "3")));
    }
  }

  @Test
  void a_slow_table_deletes_a_key_even_if_compaction_removed_the_tombstone_before_it_was_read()
      throws Exception {
    TIDEMARK.createTopic("sessions", 1, COMPACT);
    put("sessions", "ended", "1");
    CountDownLatch hangs = new CountDownLatch(1);
    CountDownLatch goesOn = new CountDownLatch(1);
    Deserializer<String> slow =
        (topic, data) -> {
          String value = Deserializer.string().deserialize(topic, data);
          if (value.equals("hang")) {
            hangs.countDown();
            goesOn.await();
          }
          return value;
        };
    var settings = ConsumerSettings.create(tidemark, Deserializer.string(), slow);
    try (var table = Table.of(settings.withFetchMaxBytes(1_024), "sessions")) {
      assertEquals(Map.of("ended", "1"), contentOf(table));
      put("sessions", "open", "hang");
      hangs.await();
      // The table fetches one answer ahead, and this record fills it.
      put("sessions", "open", "x".repeat(2_000));
      put("sessions", "ended", null);
      put("sessions", "open", "2");
      removeTombstones("sessions");
      goesOn.countDown();
      assertEquals(Map.of("open", "2"), contentOf(table));
    } finally {
      goesOn.countDown();
    }
  }

  @Test
  void an_unreadable_record_fails_only_its_key_until_the_key_is_written_again_or_deleted() {
    TIDEMARK.createTopic("cards", 1, COMPACT);
    put("cards", "1", "secret");
    put("cards", "2", "20");
    put("cards", "secret", "30");
    var numbers = Deserializer.json(Integer.class);
    try (var table = Table.of(ConsumerSettings.create(tidemark, numbers, numbers), "cards")) {
      await(table.caughtUp());
      assertEquals(Optional.of(20), table.get(2));
      var failure = assertThrows(IllegalStateException.class, () -> table.get(1));
      assertThat(failure)
          .hasMessageContaining("offset 0")
          .hasCauseInstanceOf(SerializationException.class);
      assertThat(Throwables.getStackTrace(failure)).doesNotContain("secret");
      assertThat(failureOf(table.changes().run(system))).hasMessageContaining("deserialized");

      put("cards", "1", "10");
      await(table.caughtUp());
      assertEquals(Optional.of(10), table.get(1));
      assertThat(assertThrows(IllegalStateException.class, table::snapshot))
          .hasMessageContaining("offset 2 of partition 0, whose key");

      put("cards", "secret", null);
      assertEquals(Map.of(1, 10, 2, 20), contentOf(table));
    }
  }

  @Test
  void an_unreadable_value_deletes_its_key_if_bad_records_are_skipped() {
    TIDEMARK.createTopic("counts", 1, COMPACT);
    List.of("1", "many").forEach(value -> put("counts", "a", value));
    put("counts", "b", "2");
    var numbers =
        ConsumerSettings.create(tidemark, Deserializer.string(), Deserializer.json(Integer.class));
    try (var table = Table.of(numbers.withBadRecords(ConsumerSettings.BadRecords.SKIP), "counts")) {
      assertEquals(new TableChange<>("b", 2), await(table.changes().runWith(Sink.head(), system)));
      assertEquals(Map.of("b", 2), contentOf(table));
    }
    var arrays = ConsumerSettings.create(tidemark, Deserializer.bytes(), Deserializer.string());
    assertThat(failureOf(Table.of(arrays, "counts").caughtUp()).getMessage()).contains("arrays");
  }

  @Test
  void a_group_has_no_lag_if_all_records_after_its_offset_were_compacted_away() {
    TIDEMARK.createTopic("seats", 1, COMPACT);
    put("seats", "1A", "Ada");
    put("seats", "1B", "Bob");
    put("seats", "1B", null);
    removeTombstones("seats");
    TopicPartition seats = new TopicPartition("seats", 0);
    var last =
        Consumer.plainSource(reading, Subscriptions.assignmentFromEarliest(seats))
            .runWith(Sink.head(), system);
    assertEquals(3, await(last).nextOffset());
    // Kafka's consumers may commit the offset after their last record.
    Map<Long, Long> lags = new HashMap<>();
    for (long offset : List.of(0L, 1L)) {
      await(tidemark.admin().setGroupOffsets("boarding", Map.of(seats, offset)));
      lags.put(
          offset,
          await(tidemark.admin().describeGroup("boarding").thenApply(GroupDescription::lag)));
    }
    assertEquals(Map.of(0L, 3L, 1L, 0L), lags);
  }

  @Test
  void compaction_skips_a_crashed_replica_and_a_table_stays_correct_across_failover_and_failback() {
    TIDEMARK.createTopic("rooms", 1, COMPACT);
    put("rooms", "101", "Ada");
    try (var table = Table.of(reading, "rooms")) {
      assertEquals(Map.of("101", "Ada"), contentOf(table));
      int dead = TIDEMARK.leader("rooms", 0);
      TIDEMARK.kill(dead);
      try {
        put("rooms", "101", null);
        put("rooms", "102", "Bob");
        var skipped = await(tidemark.admin().compact("rooms")).skipped();
        assertEquals(List.of(dead), skipped.stream().map(it -> it.broker()).toList());
        removeTombstones("rooms");
      } finally {
        TIDEMARK.restart(dead);
        TIDEMARK.awaitInSync("rooms");
      }
      await(tidemark.admin().electPreferredLeader("rooms", 0));
      assertEquals(Map.of("102", "Bob"), contentOf(table));
    }
  }
}
