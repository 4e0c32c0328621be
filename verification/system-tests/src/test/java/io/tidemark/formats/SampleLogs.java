package io.tidemark.formats;

import static io.tidemark.common.IsolationLevel.READ_COMMITTED;
import static io.tidemark.common.IsolationLevel.READ_UNCOMMITTED;
import static io.tidemark.formats.SampleApplication.result;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import akka.stream.javadsl.Sink;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.common.Acl;
import io.tidemark.common.Header;
import io.tidemark.common.IsolationLevel;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * Checks the topics, transactions, consumer groups and cluster metadata of the frozen samples, and
 * adds to them. Native clients and Kafka's clients wrote this data.
 */
final class SampleLogs {
  private static final List<String> CODECS = List.of("NONE", "GZIP", "SNAPPY", "LZ4", "ZSTD");
  private static final long FIRST_TIMESTAMP = 1_700_000_000_000L;

  private final TidemarkTestKit cluster;
  private final TidemarkClient client;
  private final TidemarkAdmin admin;
  private final ProducerSettings<String, String> producing;
  private final String kafkaAddress;

  SampleLogs(TidemarkTestKit cluster, int kafkaPort) {
    this.cluster = cluster;
    client = Tidemark.get(cluster.node(1)).client();
    admin = client.admin();
    producing = ProducerSettings.create(client, Serializer.string(), Serializer.string());
    kafkaAddress = "127.0.0.1:" + kafkaPort;
  }

  /** Runs all checks, given the values that partition 1 of "orders" has in this sample. */
  void checkAndExtend(List<String> orders) throws InterruptedException, ExecutionException {
    checkMetadata();
    checkCodecsAndHeaders();
    checkDeletedRecords(orders);
    checkCompactedTopic();
    checkTransactions();
    checkGroupOffsets();
    try (Admin kafka = Admin.create(Map.of("bootstrap.servers", kafkaAddress))) {
      checkKafkaTransactionsAndGroups(kafka);
      checkKafkaSettings(kafka);
    }
  }

  /**
   * Checks that the sample's records age from their append, which was years after their timestamps,
   * and that they expire and leave the files although a young record shares their span.
   */
  void checkRetention(Path directories) {
    Producer<String, String> producer = Producer.create(producing);
    long youngOffset =
        result(producer.send(new ProducerRecord<>("orders", 0, null, "young"))).offset();
    long sinceTimestampsMs = System.currentTimeMillis() - FIRST_TIMESTAMP;
    String value = CODECS.getFirst().repeat(100);
    assertThat(filesWith(directories, value)).isNotEmpty();

    setRetentionTime(sinceTimestampsMs - Duration.ofDays(1).toMillis());
    // Five retention checks run in this second.
    await()
        .during(Duration.ofSeconds(1))
        .atMost(Duration.ofMinutes(1))
        .until(() -> records("orders", 0).size() == youngOffset + 1);
    setRetentionTime(Duration.ofMinutes(10).toMillis());

    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .untilAsserted(
            () -> {
              assertThat(records("orders", 0))
                  .extracting(it -> text(it.value()))
                  .containsExactly("young");
              assertThat(filesWith(directories, value)).isEmpty();
            });
  }

  private void setRetentionTime(long retentionMs) {
    result(
        admin.alterTopicConfigs(
            "orders", Map.of("retention-time", retentionMs + " ms"), List.of()));
  }

  private static List<Path> filesWith(Path folder, String text) {
    try {
      List<Path> found = new ArrayList<>();
      for (Path file : FrozenSample.filesBelow(folder)) {
        if (file.toString().contains(".seg") && Files.readString(file, ISO_8859_1).contains(text)) {
          found.add(file);
        }
      }
      return found;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The topic "retired" and a third ACL were deleted. */
  private void checkMetadata() {
    assertThat(result(admin.listTopics()).keySet())
        .filteredOn(topic -> !topic.startsWith("__"))
        .containsExactly("kafka", "orders", "payments", "prices");
    assertThat(result(admin.describeTopicConfigs("orders")))
        .containsEntry("retention-bytes", "1073741824");
    assertThat(result(admin.acls().list()))
        .containsExactlyInAnyOrder(
            Acl.allow("User:ann", Acl.Operation.READ, Acl.Resource.TOPIC, "orders"),
            Acl.allow("User:bob", Acl.Operation.READ, Acl.Resource.GROUP, "billing"));
    cluster.createTopic("retired", 1);
    assertThat(values("retired", READ_UNCOMMITTED)).isEmpty();
  }

  private void checkCodecsAndHeaders() {
    List<ConsumerRecord<ByteBuffer, ByteBuffer>> records = records("orders", 0);

    assertThat(records).extracting(it -> text(it.key())).isEqualTo(CODECS);
    for (int offset = 0; offset < CODECS.size(); offset++) {
      String codec = CODECS.get(offset);
      ConsumerRecord<ByteBuffer, ByteBuffer> record = records.get(offset);
      assertThat(text(record.value())).isEqualTo(codec.repeat(100));
      assertThat(record.timestamp()).isEqualTo(FIRST_TIMESTAMP + offset);
      assertThat(record.headers())
          .containsExactly(new Header("codec", UTF_8.encode(codec)), new Header("empty", null));
    }
  }

  /** The record at offset 0 was deleted. */
  private void checkDeletedRecords(List<String> orders) {
    assertThat(records("orders", 1)).extracting(it -> text(it.value())).isEqualTo(orders);
    assertThat(
            result(Producer.create(producing).send(new ProducerRecord<>("orders", 1, null, "new")))
                .offset())
        .isEqualTo(1L + orders.size());
  }

  /** The topic was compacted before "rice" was written, and "milk" has a tombstone. */
  private void checkCompactedTopic() {
    assertThat(records("prices", 0))
        .filteredOn(it -> it.value() != null)
        .extracting(it -> text(it.key()), it -> text(it.value()))
        .containsExactly(tuple("tea", "3"), tuple("rice", "4"));

    result(Producer.create(producing).send(new ProducerRecord<>("prices", "tea", "5")));
    if (result(admin.backups().status()).enabled()) {
      // Compaction waits until the records are in the backup store.
      result(admin.backups().take(progress -> {}));
    }
    result(admin.compact("prices"));

    assertThat(values("prices", READ_COMMITTED))
        .filteredOn(it -> it != null)
        .containsExactly("4", "5");
  }

  /** The producer's last transaction was open, so its successor must abort that transaction. */
  private void checkTransactions() {
    result(
        Producer.create(producing.withTransactionalId("bank"))
            .transact(transaction -> transaction.send(new ProducerRecord<>("payments", "next"))));

    awaitCommitted("payments", List.of("committed", "next"));
    assertThat(values("payments", READ_UNCOMMITTED))
        .startsWith("aborted", "committed", "open")
        .endsWith("open", "next");
  }

  /** A second group, "deleted", was deleted. */
  private void checkGroupOffsets() {
    TopicPartition first = new TopicPartition("orders", 0);
    result(admin.setGroupOffsets("billing", Map.of(first, 4L)));

    var partitions = result(admin.describeGroup("billing")).partitions();

    assertThat(partitions.get(first).committed()).isEqualTo(4);
    assertThat(partitions.get(new TopicPartition("orders", 1)).committed()).isEqualTo(2);
    assertThat(result(admin.listGroups())).containsOnlyKeys("billing", "classic", "consumer");
  }

  /**
   * Each of Kafka's group protocols has a group with a member. The open transaction has a record,
   * and an offset for the group "classic".
   */
  private void checkKafkaTransactionsAndGroups(Admin kafka)
      throws InterruptedException, ExecutionException {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", kafkaAddress, "transactional.id", "copier");
    try (var producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>("kafka", "next")).get();
      producer.commitTransaction();
    }

    awaitCommitted("kafka", List.of("one", "two", "next"));
    assertThat(values("kafka", READ_UNCOMMITTED))
        .startsWith("one", "two", "open")
        .endsWith("open", "next");
    for (String group : List.of("classic", "consumer")) {
      assertThat(
              kafka.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().values())
          .extracting(OffsetAndMetadata::offset, OffsetAndMetadata::metadata)
          .containsExactly(tuple(1L, "by " + group));
    }
  }

  private static void checkKafkaSettings(Admin kafka)
      throws InterruptedException, ExecutionException {
    assertThat(kafka.describeClientQuotas(ClientQuotaFilter.all()).entities().get())
        .containsEntry(
            new ClientQuotaEntity(Map.of("user", "ann")),
            Map.of("producer_byte_rate", 1_000_000.0));
    assertThat(kafka.describeUserScramCredentials().description("ann").get().credentialInfos())
        .containsExactly(new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 5000));
  }

  /** Checks a setting of broker 1. A restore omits it, because the new cluster has other nodes. */
  void checkBrokerSetting() throws InterruptedException, ExecutionException {
    try (Admin kafka = Admin.create(Map.of("bootstrap.servers", kafkaAddress))) {
      ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
      assertThat(kafka.describeConfigs(List.of(broker)).all().get().get(broker).entries())
          .extracting(it -> it.name() + "=" + it.value())
          .contains("leader.replication.throttled.rate=50000000");
    }
  }

  private void awaitCommitted(String topic, List<String> expected) {
    Polling.await("the committed records of " + topic, SampleApplication.TIMEOUT)
        .untilAsserted(() -> assertThat(values(topic, READ_COMMITTED)).isEqualTo(expected));
  }

  private List<@Nullable String> values(String topic, IsolationLevel isolation) {
    return cluster.read(topic, Deserializer.string(), isolation);
  }

  private List<ConsumerRecord<ByteBuffer, ByteBuffer>> records(String topic, int partition) {
    PartitionReader reader = result(client.reader(topic, partition, READ_UNCOMMITTED));
    return result(
        reader
            .source(result(reader.earliest()), result(reader.latest()))
            .runWith(Sink.seq(), cluster.node(1)));
  }

  private static @Nullable String text(@Nullable ByteBuffer bytes) {
    return bytes == null ? null : UTF_8.decode(bytes.duplicate()).toString();
  }
}
