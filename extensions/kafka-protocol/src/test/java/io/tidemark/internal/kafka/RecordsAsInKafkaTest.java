package io.tidemark.internal.kafka;

import static io.tidemark.internal.kafka.ThreeBrokers.sendRequest;
import static io.tidemark.internal.kafka.ThreeBrokers.uniqueName;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Writes and reads, for which Tidemark gives the same answers as Apache Kafka. */
@Timeout(120)
@Tag("long")
class RecordsAsInKafkaTest {
  private static final int CRC = 17;
  private static final int ATTRIBUTES = 21;
  private static final int MAX_TIMESTAMP = 35;
  private static final int RECORD_COUNT = 57;
  private static final long HOUR_MS = 3_600_000;

  @RegisterExtension
  static final ThreeBrokers BROKERS =
      new ThreeBrokers(
          """
          tidemark.max-frame-size = 6 MiB
          tidemark.replication.pending-max-bytes = 2 MiB
          """);

  private static ByteBuffer batchWithTimestamps(long... times) {
    SimpleRecord[] records =
        Arrays.stream(times)
            .mapToObj(it -> new SimpleRecord(it, new byte[1], new byte[1]))
            .toArray(SimpleRecord[]::new);
    return MemoryRecords.withRecords(Compression.NONE, records).buffer();
  }

  private static Node leader(String topic) throws Exception {
    return BROKERS.describe(new TopicPartition(topic, 0)).leader();
  }

  /** Sets the checksum, and writes the batch to partition 0. */
  private static ProduceResponseData produce(Node node, String topic, ByteBuffer batch)
      throws Exception {
    CRC32C crc = new CRC32C();
    crc.update(batch.slice(ATTRIBUTES, batch.limit() - ATTRIBUTES));
    batch.putInt(CRC, (int) crc.getValue());
    var partition = new PartitionProduceData().setRecords(MemoryRecords.readableRecords(batch));
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
    request
        .topicData()
        .add(new TopicProduceData().setName(topic).setPartitionData(List.of(partition)));
    return sendRequest(node, request, 10);
  }

  private static PartitionProduceResponse only(ProduceResponseData response) {
    return response.responses().iterator().next().partitionResponses().get(0);
  }

  private static Errors produce(String topic, ByteBuffer batch) throws Exception {
    return Errors.forCode(only(produce(leader(topic), topic, batch)).errorCode());
  }

  private static ListOffsetsResultInfo find(String topic, OffsetSpec spec) throws Exception {
    var partition = new TopicPartition(topic, 0);
    return BROKERS.admin().listOffsets(Map.of(partition, spec)).partitionResult(partition).get();
  }

  private static List<Long> offsetsForTimestamps(String topic, long... times) throws Exception {
    List<Long> offsets = new ArrayList<>();
    for (long time : times) {
      offsets.add(find(topic, OffsetSpec.forTimestamp(time)).offset());
    }
    return offsets;
  }

  /** Sarama before 1.45.1 leaves the batch's maximum timestamp at −1. */
  @Test
  void the_broker_computes_the_largest_timestamp_of_a_batch() throws Exception {
    String topic = BROKERS.topic(1, "retention.ms", "-1");
    produce(topic, batchWithTimestamps(10, 20, 30).putLong(MAX_TIMESTAMP, -1));
    produce(topic, batchWithTimestamps(25).putLong(MAX_TIMESTAMP, 99));

    assertEquals(List.of(0L, 1L, -1L), offsetsForTimestamps(topic, 0, 20, 31));
    assertEquals(2, find(topic, OffsetSpec.maxTimestamp()).offset());
  }

  @Test
  void a_compacted_topic_rejects_a_batch_with_the_indexes_of_its_keyless_records()
      throws Exception {
    String topic = BROKERS.topic(1, "cleanup.policy", "compact");
    var keyed = new SimpleRecord(1, new byte[1], new byte[1]);
    var keyless = new SimpleRecord(1, null, new byte[1]);
    ByteBuffer batch =
        MemoryRecords.withRecords(Compression.NONE, keyed, keyless, keyed, keyless).buffer();

    PartitionProduceResponse response = only(produce(leader(topic), topic, batch));

    assertEquals(Errors.INVALID_RECORD, Errors.forCode(response.errorCode()));
    assertEquals(
        List.of(1, 3), response.recordErrors().stream().map(it -> it.batchIndex()).toList());
  }

  @Test
  void a_batch_is_rejected_if_any_record_timestamp_is_outside_the_topics_limits() throws Exception {
    String topic = BROKERS.topic(1, "message.timestamp.before.max.ms", "" + HOUR_MS);
    long now = System.currentTimeMillis();

    assertEquals(
        Errors.INVALID_TIMESTAMP,
        produce(topic, batchWithTimestamps(now + 2 * HOUR_MS).putLong(MAX_TIMESTAMP, -1)));
    assertEquals(
        Errors.INVALID_TIMESTAMP, produce(topic, batchWithTimestamps(now, now - 2 * HOUR_MS, now)));
    assertEquals(
        Errors.NONE, produce(topic, batchWithTimestamps(now - HOUR_MS / 2, now + HOUR_MS / 2)));
    assertEquals(Errors.NONE, produce(topic, batchWithTimestamps(-1)));
  }

  @Test
  void list_offsets_finds_the_first_undeleted_record_at_or_after_a_timestamp() throws Exception {
    String topic = BROKERS.topic(1, "retention.ms", "-1");
    produce(topic, batchWithTimestamps(1, 2, 9, 4));
    produce(topic, batchWithTimestamps(5, 12, 7));
    assertEquals(
        List.of(0L, 1L, 2L, 2L, 5L, 5L, -1L), offsetsForTimestamps(topic, 0, 2, 3, 9, 10, 12, 13));
    assertEquals(5, find(topic, OffsetSpec.maxTimestamp()).offset());

    var partition = new TopicPartition(topic, 0);
    BROKERS.admin().deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(2))).all().get();
    assertEquals(List.of(2L), offsetsForTimestamps(topic, 1));
    BROKERS.admin().deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(-1))).all().get();
    assertEquals(List.of(-1L), offsetsForTimestamps(topic, 1));
    assertEquals(7, find(topic, OffsetSpec.earliest()).offset());
  }

  private static ConsumerRecord<String, String> firstRecord(String topic) {
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    try (var consumer = BROKERS.consumer(uniqueName(), "classic")) {
      consumer.assign(List.of(new TopicPartition(topic, 0)));
      consumer.seek(new TopicPartition(topic, 0), 0);
      ThreeBrokers.until(
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(records::add);
            return !records.isEmpty();
          });
    }
    return records.get(0);
  }

  @Test
  void with_log_append_time_producer_and_consumer_get_the_leaders_time() throws Exception {
    String topic = BROKERS.topic(1, "message.timestamp.type", "LogAppendTime");
    long before = System.currentTimeMillis();
    long written;
    try (var producer = BROKERS.producer("compression.type", "gzip")) {
      written =
          producer
              .send(new ProducerRecord<>(topic, 0, before + 9 * HOUR_MS, "k", "v"))
              .get()
              .timestamp();
    }

    assertThat(before).as("" + written).isLessThanOrEqualTo(written);
    assertThat(written).isLessThanOrEqualTo(System.currentTimeMillis());
    var record = firstRecord(topic);
    assertEquals(TimestampType.LOG_APPEND_TIME, record.timestampType());
    assertEquals(written, record.timestamp());
    assertEquals(List.of(0L, -1L), offsetsForTimestamps(topic, written, written + 1));
  }

  @Test
  void a_log_append_time_flag_set_by_the_producer_is_reset_to_create_time() throws Exception {
    String topic = BROKERS.topic(1, "retention.ms", "-1");

    assertEquals(
        Errors.NONE, produce(topic, batchWithTimestamps(1, 2).putShort(ATTRIBUTES, (short) 8)));

    var record = firstRecord(topic);
    assertEquals(TimestampType.CREATE_TIME, record.timestampType());
    assertEquals(1, record.timestamp());
  }

  /** The error must not be CORRUPT_MESSAGE, because clients would retry the batch. */
  @Test
  void a_batch_with_a_valid_checksum_but_a_wrong_record_count_is_rejected_as_invalid_record()
      throws Exception {
    assertEquals(
        Errors.INVALID_RECORD,
        produce(BROKERS.topic(1), batchWithTimestamps(1, 2).putInt(RECORD_COUNT, 3)));
  }

  @Test
  void list_offsets_returns_the_leader_epoch_in_which_the_offset_was_written() throws Exception {
    String topic = BROKERS.topic(1, "retention.ms", "-1");
    produce(topic, batchWithTimestamps(10));
    BROKERS.moveLeader(new TopicPartition(topic, 0), leader(topic).id() % 3 + 1);

    assertEquals(Optional.of(0), find(topic, OffsetSpec.earliest()).leaderEpoch());
    assertEquals(Optional.of(0), find(topic, OffsetSpec.forTimestamp(5)).leaderEpoch());
    assertThat(find(topic, OffsetSpec.latest()).leaderEpoch().orElseThrow()).isGreaterThan(0);
  }

  @Test
  void list_offsets_answers_the_queries_of_tiered_storage_as_kafka_does_for_an_ordinary_topic()
      throws Exception {
    String topic = BROKERS.topicWithRecords(1, 3);
    var partition = new TopicPartition(topic, 0);
    BROKERS.admin().deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(2))).all().get();

    assertEquals(2, find(topic, OffsetSpec.earliestLocal()).offset());
    assertEquals(-1, find(topic, OffsetSpec.latestTiered()).offset());
    assertEquals(-1, find(topic, OffsetSpec.earliestPendingUpload()).offset());
  }

  @Test
  void offset_for_leader_epoch_returns_an_undefined_end_offset_for_a_future_epoch()
      throws Exception {
    String topic = BROKERS.topicWithRecords(1, 1);
    var request = new OffsetForLeaderEpochRequestData().setReplicaId(-1);
    request
        .topics()
        .add(
            new OffsetForLeaderTopic()
                .setTopic(topic)
                .setPartitions(List.of(new OffsetForLeaderPartition().setLeaderEpoch(99))));

    OffsetForLeaderEpochResponseData response = sendRequest(leader(topic), request, 3);

    var end = response.topics().iterator().next().partitions().get(0);
    assertEquals(Errors.NONE.code(), end.errorCode());
    assertEquals(-1, end.leaderEpoch());
    assertEquals(-1, end.endOffset());
  }

  /** KIP-951. */
  @Test
  void a_follower_rejects_a_produce_request_with_the_leaders_id_and_address() throws Exception {
    String topic = BROKERS.topic(1);
    Node leader = leader(topic);

    var response = produce(BROKERS.node(leader.id() % 3 + 1), topic, batchWithTimestamps(1));

    assertEquals(Errors.NOT_LEADER_OR_FOLLOWER.code(), only(response).errorCode());
    assertEquals(leader.id(), only(response).currentLeader().leaderId());
    assertEquals(leader.port(), response.nodeEndpoints().find(leader.id()).port());
  }

  @Test
  void a_record_of_five_megabytes_is_replicated_and_read() throws Exception {
    String topic = BROKERS.topic(1, "max.message.bytes", "6000000");
    try (var producer = BROKERS.producer("max.request.size", "6000000")) {
      producer.send(new ProducerRecord<>(topic, "x".repeat(5_000_000))).get();
    }

    assertEquals(5_000_000, firstRecord(topic).value().length());
  }

  /** A topic on broker 1, whose partitions have these numbers of batches of 100 kB. */
  private static String topicWithBatchesPerPartition(int... batches) throws Exception {
    Map<Integer, List<Integer>> replicas = new HashMap<>();
    for (int i = 0; i < batches.length; i++) {
      replicas.put(i, List.of(1));
    }
    String topic = BROKERS.create(new NewTopic(uniqueName(), replicas));
    try (var producer = BROKERS.producer()) {
      for (int i = 0; i < batches.length; i++) {
        for (int left = batches[i]; left > 0; left--) {
          producer.send(new ProducerRecord<>(topic, i, "k", "x".repeat(100_000))).get();
        }
      }
    }
    return topic;
  }

  /** The number of whole batches from each partition. Kafka may add the beginning of another. */
  private static List<Integer> fetch(
      String topic, int partitions, int bytesOfEach, FetchRequestData request) throws Exception {
    var requestedTopic = new FetchTopic().setTopic(topic);
    for (int i = 0; i < partitions; i++) {
      requestedTopic
          .partitions()
          .add(new FetchPartition().setPartition(i).setPartitionMaxBytes(bytesOfEach));
    }
    FetchResponseData response =
        sendRequest(BROKERS.node(1), request.setTopics(List.of(requestedTopic)), 11);
    return response.responses().get(0).partitions().stream()
        .map(PartitionData::records)
        .map(it -> it.sizeInBytes() / 100_000)
        .toList();
  }

  /** KIP-74. */
  @Test
  void only_the_first_batch_of_a_fetch_response_may_exceed_the_size_limits() throws Exception {
    String topic = topicWithBatchesPerPartition(0, 1, 1, 1);

    assertEquals(
        List.of(0, 1, 0, 0), fetch(topic, 4, 1_000, new FetchRequestData().setMaxBytes(1_000_000)));
    assertEquals(
        List.of(0, 1, 0, 0),
        fetch(topic, 4, 1_000_000, new FetchRequestData().setMaxBytes(150_000)));
  }

  @Test
  void a_fetch_does_not_wait_for_min_bytes_if_a_partition_has_more_than_partition_max_bytes()
      throws Exception {
    String topic = topicWithBatchesPerPartition(3, 0);
    Duration wait = Duration.ofSeconds(30);
    var request = new FetchRequestData().setMinBytes(120_000).setMaxWaitMs((int) wait.toMillis());

    long start = System.nanoTime();
    assertEquals(List.of(1, 0), fetch(topic, 2, 150_000, request));

    assertThat(System.nanoTime() - start)
        .as("the fetch has waited")
        .isLessThan(wait.toNanos() * 9 / 10);
  }

  @Test
  void a_fetch_waits_for_max_wait_if_the_partitions_have_less_than_min_bytes() throws Exception {
    String topic = topicWithBatchesPerPartition(1, 0);
    var request = new FetchRequestData().setMinBytes(120_000).setMaxWaitMs(200);

    long start = System.nanoTime();
    assertEquals(List.of(1, 0), fetch(topic, 2, 150_000, request));

    assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(Duration.ofMillis(190).toNanos());
  }

  @Test
  void a_fetch_waits_for_max_wait_if_its_only_partition_has_less_than_min_bytes() throws Exception {
    String topic = topicWithBatchesPerPartition(1);
    var request = new FetchRequestData().setMinBytes(120_000).setMaxWaitMs(200);

    long start = System.nanoTime();
    assertEquals(List.of(1), fetch(topic, 1, 150_000, request));

    assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(Duration.ofMillis(190).toNanos());
  }
}
