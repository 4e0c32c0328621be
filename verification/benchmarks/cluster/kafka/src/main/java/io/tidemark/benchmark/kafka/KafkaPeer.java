package io.tidemark.benchmark.kafka;

import io.tidemark.benchmark.Nodes;
import io.tidemark.benchmark.Peer;
import io.tidemark.benchmark.Plan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/**
 * Starts a Kafka cluster and acts as its client, so that Kafka can be compared with Tidemark under
 * the same load. Each of the three nodes is both a broker and a controller. The producer is
 * idempotent and uses {@code acks=all}.
 */
final class KafkaPeer implements Peer {
  /** Retention deletes whole segments, so they are as large as Tidemark's. */
  private static final int SEGMENT_BYTES = 64 << 20;

  private final Plan plan;
  private final String servers;
  private final Admin admin;
  private final byte[] value;
  private KafkaProducer<byte[], byte[]> producer;
  private int topics;
  private volatile String topic;

  private KafkaPeer(Plan plan, String servers) {
    this.plan = plan;
    this.servers = servers;
    admin =
        Admin.create(
            Map.of(
                "bootstrap.servers",
                servers,
                "default.api.timeout.ms",
                5000,
                "request.timeout.ms",
                5000));
    producer = newProducer();
    // The value cannot be compressed, and is the same in every run.
    value = new byte[plan.size];
    new Random(plan.size).nextBytes(value);
  }

  static KafkaPeer start(Plan plan, Nodes nodes) throws Exception {
    List<Integer> ports = Nodes.freePorts(2 * Nodes.COUNT);
    String cluster = Uuid.randomUuid().toString();
    for (int node = 0; node < Nodes.COUNT; node++) {
      Path properties = properties(node, ports, nodes.directory(node));
      nodes.start(node, KafkaNode.class, List.of(properties.toString(), cluster));
    }
    KafkaPeer peer = new KafkaPeer(plan, addresses(ports.subList(0, Nodes.COUNT), node -> ""));
    try {
      peer.createTopic(nodes);
      return peer;
    } catch (Exception e) {
      peer.close();
      throw e;
    }
  }

  private static Path properties(int node, List<Integer> ports, Path directory) throws IOException {
    String voters =
        addresses(ports.subList(Nodes.COUNT, 2 * Nodes.COUNT), voter -> (voter + 1) + "@");
    return Files.writeString(
        directory.resolve("server.properties"),
        """
        process.roles=broker,controller
        node.id=%s
        listeners=PLAINTEXT://127.0.0.1:%s,CONTROLLER://127.0.0.1:%s
        controller.listener.names=CONTROLLER
        controller.quorum.voters=%s
        log.dirs=%s
        auto.create.topics.enable=false
        log.segment.delete.delay.ms=100
        log.initial.task.delay.ms=100
        log.retention.check.interval.ms=200
        """
            .formatted(
                node + 1,
                ports.get(node),
                ports.get(Nodes.COUNT + node),
                voters,
                directory.resolve("data")));
  }

  private static String addresses(List<Integer> ports, Function<Integer, String> prefix) {
    return IntStream.range(0, ports.size())
        .mapToObj(node -> prefix.apply(node) + "127.0.0.1:" + ports.get(node))
        .collect(Collectors.joining(","));
  }

  private void createTopic(Nodes nodes) throws Exception {
    nodes.await("three brokers", () -> admin.describeCluster().nodes().get().size() == Nodes.COUNT);
    Map<String, String> settings = new HashMap<>(Map.of("min.insync.replicas", "2"));
    if (plan.flush == Plan.Flush.EACH_COMMIT) {
      settings.put("flush.messages", "1");
    }
    if (plan.workload == Plan.Workload.THROUGHPUT) {
      settings.put("retention.bytes", String.valueOf(Plan.RETENTION_MIB << 20));
      settings.put("segment.bytes", String.valueOf(SEGMENT_BYTES));
    }
    topic = "records-" + ++topics;
    NewTopic next = new NewTopic(topic, plan.partitions, (short) Nodes.COUNT).configs(settings);
    admin.createTopics(List.of(next)).all().get();
    nodes.await("all replicas in sync", this::areAllReplicasInSync);
    // The admin client's next request may go to a broker that has yet to learn of the topic.
    nodes.await("the leaders", () -> stored() == 0);
  }

  @Override
  public void replaceTopic(Nodes nodes) throws Exception {
    producer.close();
    admin.deleteTopics(List.of(topic)).all().get();
    createTopic(nodes);
    producer = newProducer();
  }

  private static boolean isInSync(TopicPartitionInfo partition) {
    return partition.leader() != null && partition.isr().size() == Nodes.COUNT;
  }

  private boolean areAllReplicasInSync() throws Exception {
    List<TopicPartitionInfo> found =
        admin.describeTopics(List.of(topic)).topicNameValues().get(topic).get().partitions();
    return found.stream().filter(KafkaPeer::isInSync).count() == plan.partitions;
  }

  private KafkaProducer<byte[], byte[]> newProducer() {
    // By default, Kafka's producer is idempotent and uses acks=all.
    Map<String, Object> settings =
        new HashMap<>(Map.of("bootstrap.servers", servers, "linger.ms", plan.linger));
    if (plan.batch > 0) {
      settings.put("batch.size", plan.batch);
    }
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  @Override
  public void send(int partition, Consumer<Throwable> done) {
    producer.send(
        new ProducerRecord<>(topic, partition, null, value),
        (metadata, failure) -> done.accept(failure));
  }

  @Override
  public void read(long records, Runnable read) {
    new KafkaBacklogReader(servers, partitions(), plan.commits).read(records, read);
  }

  @Override
  public void follow(RecordListener listener) {
    Map<String, Object> settings = Map.of("bootstrap.servers", servers);
    try (var consumer =
        new KafkaConsumer<>(settings, new ByteBufferDeserializer(), new ByteBufferDeserializer())) {
      consumer.assign(partitions());
      partitions().forEach(partition -> consumer.seek(partition, 0));
      try {
        while (true) {
          consumer
              .poll(Duration.ofSeconds(1))
              .forEach(record -> listener.received(record.partition(), record.offset()));
        }
      } catch (InterruptException stopped) {
        // Clear the interrupt flag, or the consumer cannot close its connections gracefully.
        Thread.interrupted();
      }
    }
  }

  private List<TopicPartition> partitions() {
    return IntStream.range(0, plan.partitions)
        .mapToObj(partition -> new TopicPartition(topic, partition))
        .toList();
  }

  @Override
  public long stored() throws Exception {
    Map<TopicPartition, OffsetSpec> ends =
        partitions().stream()
            .collect(Collectors.toMap(Function.identity(), partition -> OffsetSpec.latest()));
    return admin.listOffsets(ends).all().get().values().stream()
        .mapToLong(ListOffsetsResultInfo::offset)
        .sum();
  }

  @Override
  public void close() {
    producer.close(Duration.ZERO);
    admin.close(Duration.ZERO);
  }
}
