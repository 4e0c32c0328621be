package io.tidemark.internal.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.stream.javadsl.Sink;
import io.tidemark.client.PartitionReader;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.testkit.TidemarkTestKit;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's own Java client at a node's port. */
class JavaClientTest {
  private static final int PORT = FreePorts.find(1).get(0);
  private static final List<String> VALUES =
      IntStream.range(0, 500).mapToObj(Integer::toString).toList();

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode().withSettings("tidemark.kafka.port = " + PORT);

  private static KafkaProducer<String, String> producer(String... settings) {
    return Clients.producer(PORT, settings);
  }

  private static KafkaConsumer<String, String> consumer(String... settings) {
    return Clients.consumer(PORT, settings);
  }

  private static List<String> read(Collection<TopicPartition> partitions, int count) {
    List<String> values = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = consumer()) {
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      Awaitility.await(count + " records")
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(1))
          .atMost(Duration.ofMinutes(1))
          .until(
              () -> {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
                return values.size();
              },
              size -> size >= count);
    }
    return values;
  }

  private static List<String> readNatively(String topic, int count) throws Exception {
    PartitionReader reader = KIT.client().reader(topic, 0).toCompletableFuture().join();
    try {
      return reader
          .source(0)
          .take(count)
          .map(record -> StandardCharsets.UTF_8.decode(record.value()).toString())
          .runWith(Sink.seq(), KIT.system())
          .toCompletableFuture()
          .get(60, TimeUnit.SECONDS);
    } finally {
      reader.stop();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
  void a_native_reader_reads_records_from_a_kafka_producer(String compression) throws Exception {
    String topic = "from-kafka-" + compression;
    try (KafkaProducer<String, String> producer = producer("compression.type", compression)) {
      VALUES.forEach(value -> producer.send(new ProducerRecord<>(topic, value)));
    }

    assertEquals(VALUES, readNatively(topic, VALUES.size()));
    assertEquals(VALUES, read(List.of(new TopicPartition(topic, 0)), VALUES.size()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
  @Tag("long")
  void a_compacted_topic_rejects_a_record_without_a_key(String compression) throws Exception {
    String topic = "keyed-" + compression;
    KIT.createTopic(topic, 1, Map.of("cleanup-policy", "compact"));
    try (KafkaProducer<String, String> producer = producer("compression.type", compression)) {
      Throwable failure =
          assertThrows(
                  ExecutionException.class, producer.send(new ProducerRecord<>(topic, "1"))::get)
              .getCause();
      assertInstanceOf(InvalidRecordException.class, failure);
      assertTrue(failure.getMessage().matches(".*'" + topic + "'.*no key.*"), failure::getMessage);
      assertEquals(0, producer.send(new ProducerRecord<>(topic, "key", "2")).get().offset());
    }
  }

  record Rename(String name) implements Command<String, String> {}

  @Test
  @Tag("long")
  void a_kafka_consumer_reads_a_state_machines_event_as_json() {
    MachineType<Rename, String> ships =
        MachineType.<Rename, String>of("ship", "")
            .onCommand(Rename.class, (name, it, effect) -> effect.persist(it).thenReply(now -> now))
            .onEvent(Rename.class, (name, it) -> it.name())
            .withPartitions(1);
    Machines.get(KIT.node(1))
        .init(ships)
        .refFor("s1")
        .ask(new Rename("Fram"))
        .toCompletableFuture()
        .join();

    List<String> events = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = consumer()) {
      consumer.assign(List.of(new TopicPartition(ships.topic(), 0)));
      consumer.seekToBeginning(consumer.assignment());
      Awaitility.await("an event")
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .atMost(Duration.ofMinutes(1))
          .until(
              () -> {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                  for (var type : record.headers().headers("type")) {
                    events.add(
                        String.join(
                            " ",
                            record.key(),
                            new String(type.value(), StandardCharsets.UTF_8),
                            record.value()));
                  }
                }
                return !events.isEmpty();
              });
    }
    assertEquals(List.of("s1 Rename {\"name\":\"Fram\"}"), events);
  }

  @Test
  @SuppressWarnings("try")
  @Tag("long")
  void a_consumer_reads_20_partitions_and_a_new_record_ends_its_long_poll_early() throws Exception {
    KIT.createTopic("many", 20);
    List<TopicPartition> partitions =
        IntStream.range(0, 20).mapToObj(i -> new TopicPartition("many", i)).toList();
    try (KafkaProducer<String, String> producer = producer();
        KafkaConsumer<String, String> consumer = consumer("fetch.max.wait.ms", "20000")) {
      for (int i = 0; i < 20; i++) {
        producer.send(new ProducerRecord<>("many", i, null, "first")).get();
      }
      assertEquals(20, read(partitions, 20).size());

      consumer.assign(partitions);
      consumer.seekToEnd(partitions);
      partitions.forEach(consumer::position);
      assertTrue(consumer.poll(Duration.ofMillis(200)).isEmpty());
      producer.send(new ProducerRecord<>("many", 13, null, "later")).get();

      // The long poll is under way: only the new record can end it before its 20 seconds are over.
      List<String> found = new ArrayList<>();
      consumer.poll(Duration.ofSeconds(10)).forEach(record -> found.add(record.value()));
      assertEquals(List.of("later"), found);
      // A plain close would wait for the next long poll.
      consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1"})
  @Tag("long")
  void records_produced_with_acks_0_or_1_are_written_in_order(String acks) throws Exception {
    String topic = "acks-" + acks;
    try (KafkaProducer<String, String> producer =
        producer("acks", acks, "enable.idempotence", "false")) {
      RecordMetadata written = null;
      for (String value : VALUES) {
        written = producer.send(new ProducerRecord<>(topic, value)).get();
      }
      assertEquals(acks.equals("0") ? -1 : VALUES.size() - 1, written.offset());
    }

    assertEquals(VALUES, read(List.of(new TopicPartition(topic, 0)), VALUES.size()));
  }

  @Test
  void all_records_that_a_client_sent_before_closing_are_written() throws Exception {
    try (KafkaProducer<String, String> producer = producer()) {
      // From then on the partition has a leader.
      producer.send(new ProducerRecord<>("closed", "0")).get();
    }
    try (Socket socket = new Socket("127.0.0.1", PORT)) {
      for (int i = 1; i < 50; i++) {
        ByteBuffer request = produceWithoutAcks("closed", Integer.toString(i));
        ByteBuffer whole = ByteBuffer.allocate(4 + request.remaining());
        socket.getOutputStream().write(whole.putInt(request.remaining()).put(request).array());
      }
    }

    assertEquals(VALUES.subList(0, 50), read(List.of(new TopicPartition("closed", 0)), 50));
  }

  private static ByteBuffer produceWithoutAcks(String topic, String value) {
    PartitionProduceData partition =
        new PartitionProduceData()
            .setRecords(
                MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(value.getBytes())));
    ProduceRequestData data = new ProduceRequestData().setAcks((short) 0);
    data.topicData()
        .add(new TopicProduceData().setName(topic).setPartitionData(List.of(partition)));
    short version = 9;
    return new ProduceRequest(data, version)
        .serializeWithHeader(new RequestHeader(ApiKeys.PRODUCE, version, "test", 1));
  }

  @Test
  void a_consumer_looks_up_beginning_end_and_timestamp_offsets() throws Exception {
    TopicPartition partition = new TopicPartition("times", 0);
    try (KafkaProducer<String, String> producer = producer();
        KafkaConsumer<String, String> consumer = consumer()) {
      for (long time : List.of(1_000L, 2_000L, 3_000L)) {
        producer.send(new ProducerRecord<>("times", 0, time, null, "at " + time)).get();
      }

      assertEquals(1, consumer.offsetsForTimes(Map.of(partition, 1_500L)).get(partition).offset());
      assertEquals(Map.of(partition, 3L), consumer.endOffsets(List.of(partition)));
      assertEquals(Map.of(partition, 0L), consumer.beginningOffsets(List.of(partition)));
    }
  }
}
