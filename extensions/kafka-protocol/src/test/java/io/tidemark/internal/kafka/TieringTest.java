package io.tidemark.internal.kafka;

import static io.tidemark.internal.kafka.ThreeBrokers.pollValues;
import static io.tidemark.internal.kafka.ThreeBrokers.until;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.client.PartitionReader;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.common.TidemarkException;
import io.tidemark.serialization.Deserializer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tiered topics on real nodes with a directory as their store, for both kinds of clients. */
@Tag("long")
class TieringTest {
  private static final Path STORE =
      Path.of("target", "store-" + UUID.randomUUID()).toAbsolutePath();
  private static final String[] TIERED = {
    "remote.storage.enable", "true", "local.retention.bytes", "0"
  };

  @RegisterExtension
  static final ThreeBrokers BROKERS =
      new ThreeBrokers(
          """
          tidemark.backup { url = "%s", upload-interval = 200 ms, object-size = 4 KiB }
          tidemark.replication.retention-check-interval = 200 ms
          """
              .formatted(STORE.toUri()));

  private static long offset(TopicPartition partition, OffsetSpec spec) throws Exception {
    return BROKERS
        .admin()
        .listOffsets(Map.of(partition, spec))
        .partitionResult(partition)
        .get()
        .offset();
  }

  private static void awaitOnlyInTheStore(TopicPartition partition, long end) {
    until(() -> offset(partition, OffsetSpec.earliestLocal()) >= end);
  }

  @Test
  void a09_a_new_replica_of_a_tiered_topic_leads_and_serves_old_committed_records()
      throws Exception {
    NewTopic onOneNode = new NewTopic(ThreeBrokers.uniqueName(), Map.of(0, List.of(1)));
    String topic = BROKERS.create(onOneNode.configs(ThreeBrokers.map(TIERED)));
    TopicPartition partition = new TopicPartition(topic, 0);
    List<String> committed = new ArrayList<>();
    long time = System.currentTimeMillis() - 1_000;
    try (var producer = BROKERS.transactional(topic)) {
      for (int i = 0; i < 12; i++) {
        String value = i + "x".repeat(2_000);
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(topic, 0, time + i, "k", value)).get();
        if (i % 3 == 0) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
          committed.add(value);
        }
      }
    }
    awaitOnlyInTheStore(partition, 24);

    var moved = Optional.of(new NewPartitionReassignment(List.of(2)));
    BROKERS.admin().alterPartitionReassignments(Map.of(partition, moved)).all().get();
    until(() -> BROKERS.describe(partition).replicas().stream().allMatch(it -> it.id() == 2));

    assertEquals(0, offset(partition, OffsetSpec.earliest()));
    assertEquals(24, offset(partition, OffsetSpec.earliestLocal()));
    assertEquals(0, offset(partition, OffsetSpec.forTimestamp(time)));
    assertEquals(
        committed, BROKERS.kit().read(topic, Deserializer.string(), IsolationLevel.READ_COMMITTED));
    assertEquals(committed, BROKERS.committedValues(topic));
  }

  @Test
  void tiering_enabled_on_an_existing_topic_serves_old_records_after_a_restart() throws Exception {
    String topic = BROKERS.topic(1);
    TopicPartition partition = new TopicPartition(topic, 0);
    List<String> values =
        Stream.iterate(0, i -> i + 1).limit(50).map(i -> i + "x".repeat(500)).toList();
    try (var producer = BROKERS.producer()) {
      for (int i = 0; i < values.size(); i++) {
        producer.send(new ProducerRecord<>(topic, 0, 1_000L + i, "k", values.get(i))).get();
      }
    }

    set(topic, "local.retention.ms", "1");
    set(topic, "remote.storage.enable", "true");
    awaitOnlyInTheStore(partition, 50);
    int leader = BROKERS.kit().leader(topic, 0);
    BROKERS.kit().stop(leader);
    BROKERS.kit().restart(leader);
    BROKERS.kit().awaitInSync(topic);
    BROKERS.moveLeader(partition, leader);

    assertEquals(50, offset(partition, OffsetSpec.earliestLocal()));
    assertEquals(37, offset(partition, OffsetSpec.forTimestamp(1_037)));
    assertEquals(49, offset(partition, OffsetSpec.maxTimestamp()));
    assertEquals(
        OptionalLong.of(12),
        reader(topic).firstSince(Instant.ofEpochMilli(1_012)).toCompletableFuture().get());
    try (var consumer = BROKERS.consumer(topic, "classic")) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 20);
      assertEquals(values.subList(20, 50), pollValues(consumer, 30));
    }
  }

  @Test
  void a10_a_missing_object_is_a_storage_error_and_not_an_offset_out_of_range() throws Exception {
    String topic = BROKERS.topic(1, TIERED);
    try (var producer = BROKERS.producer()) {
      producer.send(new ProducerRecord<>(topic, "k", "v")).get();
    }
    awaitOnlyInTheStore(new TopicPartition(topic, 0), 1);

    deleteObjectsOf(
        BROKERS.kit().client().describeTopic(topic).toCompletableFuture().get().topicId());

    until(
        () ->
            reader(topic)
                .fetch(0)
                .handle((batches, failure) -> failure == null ? ErrorCode.NONE : errorOf(failure))
                .thenApply(it -> it == ErrorCode.KAFKA_STORAGE_ERROR)
                .toCompletableFuture()
                .get());
  }

  private static ErrorCode errorOf(Throwable failure) {
    return failure instanceof TidemarkException it ? it.error() : errorOf(failure.getCause());
  }

  private static void deleteObjectsOf(UUID topic) throws IOException {
    try (Stream<Path> clusters = Files.list(STORE);
        Stream<Path> objects = Files.list(clusters.findAny().orElseThrow().resolve(topic + "-0"))) {
      for (Path object : objects.toList()) {
        Files.delete(object);
      }
    }
  }

  @Test
  void a_compacted_topic_cannot_be_tiered() throws Exception {
    String topic = BROKERS.topic(1, "cleanup.policy", "compact");

    var rejection =
        assertThrows(ExecutionException.class, () -> set(topic, "remote.storage.enable", "true"));

    assertInstanceOf(InvalidConfigurationException.class, rejection.getCause());
  }

  private static PartitionReader reader(String topic) throws Exception {
    return BROKERS.kit().client().reader(topic, 0).toCompletableFuture().get();
  }

  private static void set(String topic, String name, String value) throws Exception {
    var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    BROKERS.admin().incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
  }
}
