package io.tidemark.chaos.workload;

import static io.tidemark.chaos.workload.CheckedTopic.PARTITIONS;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.tidemark.bench.workload.RepeatingTask;
import io.tidemark.internal.cli.local.ProcessCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.slf4j.LoggerFactory;

/**
 * The chaos test's workload for the Kafka protocol. It runs Apache Kafka's own producer and group
 * consumer against Tidemark, and checks that no record is lost, duplicated or reordered in the log,
 * or missed by the consumer. The reported latency is the time until a record is acknowledged.
 */
final class KafkaClientWorkload implements ChaosWorkload {
  /**
   * The producer's request timeout, which equals that of Tidemark's own producer. Kafka's default
   * of 30 s would hide how quickly the cluster fails over.
   */
  static final int REQUEST_TIMEOUT_MS = 3_000;

  private CheckedTopic topic;
  private KafkaProducer<String, String> producer;
  private KafkaConsumer<String, String> consumer;
  private RepeatingTask writer;
  private RepeatingTask reader;

  @Override
  public String name() {
    return "kafka";
  }

  @Override
  public void start(ProcessCluster cluster, OperationTimeline timeline) throws Exception {
    topic = new CheckedTopic(cluster, name());
    String servers = prepareClients(cluster);
    producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers, "request.timeout.ms", REQUEST_TIMEOUT_MS),
            new StringSerializer(),
            new StringSerializer());
    consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers", servers, "group.id", name(), "auto.offset.reset", "earliest"),
            new StringDeserializer(),
            new StringDeserializer());
    consumer.subscribe(List.of(name()));
    writer =
        new RepeatingTask(
            "kafka-writer",
            Duration.ofMillis(50),
            () -> IntStream.range(0, PARTITIONS).forEach(it -> write(it, timeline)));
    reader = new RepeatingTask("kafka-reader", Duration.ofMillis(50), this::read);
  }

  /** Silences the warnings of Kafka's clients, and returns their {@code bootstrap.servers}. */
  static String prepareClients(ProcessCluster cluster) {
    ((Logger) LoggerFactory.getLogger("org.apache.kafka")).setLevel(Level.ERROR);
    return IntStream.rangeClosed(1, cluster.nodes().count())
        .mapToObj(id -> cluster.nodes().hostOf(id) + ":" + cluster.nodes().kafkaPortOf(id))
        .collect(Collectors.joining(","));
  }

  private void write(int partition, OperationTimeline timeline) {
    long sentAtNanos = System.nanoTime();
    int sequenceNumber = topic.history(partition).nextSequenceNumber();
    producer.send(
        newRecord(partition, sequenceNumber),
        (metadata, failure) -> {
          timeline.recordFailureIfPresent(failure);
          if (failure == null) {
            topic.history(partition).recordAcknowledgement(sequenceNumber, metadata.offset());
            timeline.recordSuccess(partition, sentAtNanos);
          }
        });
  }

  private ProducerRecord<String, String> newRecord(int partition, int sequenceNumber) {
    return new ProducerRecord<>(name(), partition, String.valueOf(sequenceNumber), "");
  }

  private void read() {
    consumer
        .poll(Duration.ofMillis(200))
        .forEach(
            it ->
                topic
                    .history(it.partition())
                    .recordDelivery(Integer.parseInt(it.key()), it.offset()));
  }

  /** Writes the first record again, so that the check must report a duplicate. */
  @Override
  public void plantViolations() throws Exception {
    producer.send(newRecord(0, 0)).get();
  }

  @Override
  public void stopAndCheck(ViolationLog violations) throws Exception {
    writer.stop();
    producer.close();
    topic.check(violations);
    reader.stop();
    consumer.close();
  }
}
