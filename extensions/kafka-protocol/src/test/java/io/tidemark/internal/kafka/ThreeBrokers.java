package io.tidemark.internal.kafka;

import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Three brokers with the ids 1 to 3, for the tests of a class. They are Tidemark's nodes, or Apache
 * Kafka's brokers under {@code verification/system-tests/kafka/run reference}. So Kafka says what
 * is right.
 *
 * <p>All test classes share Kafka's brokers. Take the names of topics and groups from {@link
 * #uniqueName}. Settings are given as name and value in turn.
 */
public final class ThreeBrokers implements BeforeAllCallback, AfterAllCallback {
  public static final String GROUPS = "__consumer_offsets";
  public static final List<Integer> IDS = List.of(1, 2, 3);

  /** The ports of Kafka's brokers, in the order of their ids; null if Tidemark is tested. */
  private static final String REFERENCE = System.getenv("TIDEMARK_REFERENCE_PORTS");

  private final String settings;
  private List<Integer> ports;
  private TidemarkTestKit kit;
  private Admin admin;

  public ThreeBrokers() {
    this("");
  }

  /** With further settings of Tidemark's nodes. */
  public ThreeBrokers(String settings) {
    this.settings = settings;
  }

  public static boolean isKafka() {
    return REFERENCE != null;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    if (isKafka()) {
      ports = List.of(REFERENCE.split(",")).stream().map(Integer::valueOf).toList();
    } else {
      ports = consecutivePorts();
      kit =
          TidemarkTestKit.threeNodes()
              .withSettings(
                  """
                  tidemark.kafka.port = %s
                  tidemark.controller.leader-balance-interval = 1h
                  """
                      .formatted(ports.get(0)))
              .withSettings(settings)
              .start();
    }
    admin = Clients.admin(ports.get(0), withAllPorts());
  }

  /** The test kit gives the port in its settings to node 1, and the next ones to the others. */
  private static List<Integer> consecutivePorts() {
    while (true) {
      int base = FreePorts.find(1).get(0);
      List<Integer> found = IDS.stream().map(id -> base + id - 1).toList();
      if (found.stream().allMatch(ThreeBrokers::isFree)) {
        return found;
      }
    }
  }

  private static boolean isFree(int port) {
    try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    admin.close(Duration.ZERO);
    if (kit != null) {
      kit.close();
    }
  }

  /** For faults and native clients. Against Kafka, the calling test is skipped from here on. */
  public TidemarkTestKit kit() {
    assumeFalse(isKafka(), "needs Tidemark's nodes");
    return kit;
  }

  public Admin admin() {
    return admin;
  }

  public Node node(int id) {
    return new Node(id, "127.0.0.1", ports.get(id - 1));
  }

  /** A name that no other test uses. */
  public static String uniqueName() {
    return "n" + UUID.randomUUID().toString().substring(0, 8);
  }

  private String[] withAllPorts(String... more) {
    String servers = String.join(",", ports.stream().map(it -> "127.0.0.1:" + it).toList());
    return joined(List.of("bootstrap.servers", servers), more);
  }

  private static String[] joined(List<String> defaults, String... more) {
    List<String> all = new ArrayList<>(defaults);
    all.addAll(List.of(more));
    return all.toArray(String[]::new);
  }

  public static Map<String, String> map(String... settings) {
    Map<String, String> map = new HashMap<>();
    for (int i = 0; i < settings.length; i += 2) {
      map.put(settings[i], settings[i + 1]);
    }
    return map;
  }

  public KafkaProducer<String, String> producer(String... settings) {
    return Clients.producer(ports.get(0), withAllPorts(settings));
  }

  /** Ready for its first transaction. */
  public KafkaProducer<String, String> transactional(String id, String... settings) {
    var producer = producer(joined(List.of("transactional.id", id), settings));
    producer.initTransactions();
    return producer;
  }

  /** Reads committed records from the beginning, and commits no offsets by itself. */
  public KafkaConsumer<String, String> consumer(String group, String protocol, String... settings) {
    List<String> all = new ArrayList<>(List.of("group.id", group, "group.protocol", protocol));
    all.addAll(List.of("enable.auto.commit", "false", "auto.offset.reset", "earliest"));
    all.addAll(List.of("isolation.level", "read_committed", "fetch.max.wait.ms", "50"));
    if (protocol.equals("classic")) {
      all.addAll(List.of("heartbeat.interval.ms", "300"));
    }
    return Clients.consumer(ports.get(0), withAllPorts(joined(all, settings)));
  }

  /** Creates a topic of three replicas, and returns its name. */
  public String topic(int partitions, String... settings) throws Exception {
    return create(new NewTopic(uniqueName(), partitions, (short) 3).configs(map(settings)));
  }

  /** Returns the topic's name when all brokers know the topic, and its leaders answer. */
  public String create(NewTopic topic) throws Exception {
    int partitions = admin.createTopics(List.of(topic)).numPartitions(topic.name()).get();
    for (int i = 0; i < partitions; i++) {
      TopicPartition partition = new TopicPartition(topic.name(), i);
      until(() -> isLedBy(partition, leaderAsSeenBy(1, partition)));
    }
    return topic.name();
  }

  /** Creates a topic with the records "0", "1", ... in each partition, and returns its name. */
  public String topicWithRecords(int partitions, int records) throws Exception {
    String topic = topic(partitions);
    try (var producer = producer()) {
      var sent =
          IntStream.range(0, partitions * records)
              .mapToObj(i -> new ProducerRecord<>(topic, i % partitions, "k", "" + i / partitions))
              .map(producer::send)
              .toList();
      for (var each : sent) {
        each.get();
      }
    }
    return topic;
  }

  private int leaderAsSeenBy(int id, TopicPartition partition) throws IOException {
    var request =
        new MetadataRequestData()
            .setAllowAutoTopicCreation(false)
            .setTopics(List.of(new MetadataRequestTopic().setName(partition.topic())));
    MetadataResponseData response = sendRequest(node(id), request, 7);
    return response.topics().iterator().next().partitions().stream()
        .filter(it -> it.partitionIndex() == partition.partition())
        .mapToInt(MetadataResponsePartition::leaderId)
        .findAny()
        .orElse(-1);
  }

  /** Whether all brokers name this leader, and it answers. */
  private boolean isLedBy(TopicPartition partition, int leader) throws IOException {
    for (int id : IDS) {
      if (leader < 0 || leaderAsSeenBy(id, partition) != leader) {
        return false;
      }
    }
    var latest = new ListOffsetsPartition().setPartitionIndex(partition.partition());
    var topic =
        new ListOffsetsTopic()
            .setName(partition.topic())
            .setPartitions(List.of(latest.setTimestamp(-1)));
    ListOffsetsResponseData response =
        sendRequest(
            node(leader),
            new ListOffsetsRequestData().setReplicaId(-1).setTopics(List.of(topic)),
            5);
    return response.topics().get(0).partitions().get(0).errorCode() == 0;
  }

  /** Polls until it has at least this many values. */
  public static List<String> pollValues(KafkaConsumer<String, String> consumer, int count) {
    List<String> values = new ArrayList<>();
    until(
        () -> {
          consumer.poll(Duration.ofMillis(100)).forEach(it -> values.add(it.value()));
          return values.size() >= count;
        });
    return values;
  }

  /** The committed values of partition 0, after all transactions in it have ended. */
  public List<String> committedValues(String topic) throws Exception {
    try (var end = producer();
        var reader = consumer(uniqueName(), "classic")) {
      end.send(new ProducerRecord<>(topic, 0, "k", "end")).get();
      reader.assign(List.of(new TopicPartition(topic, 0)));
      reader.seekToBeginning(reader.assignment());
      List<String> values = new ArrayList<>();
      while (!values.remove("end")) {
        values.addAll(pollValues(reader, 1));
      }
      return values;
    }
  }

  /** The group's offset, or −1. */
  public long committed(String group, TopicPartition partition) throws Exception {
    OffsetAndMetadata offset =
        admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().get(partition);
    return offset == null ? -1 : offset.offset();
  }

  public TopicPartitionInfo describe(TopicPartition partition) throws Exception {
    return partitionsOf(partition.topic()).get(partition.partition());
  }

  private List<TopicPartitionInfo> partitionsOf(String topic) throws Exception {
    return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions();
  }

  /** The partition whose leader coordinates the group. Returns when that coordinator answers. */
  public TopicPartition partitionOf(String group) throws Exception {
    admin.listConsumerGroupOffsets(group.isEmpty() ? uniqueName() : group).all().get();
    int count = partitionsOf(GROUPS).size();
    int partition =
        isKafka()
            ? Utils.abs(group.hashCode()) % count
            : GroupRequestRules.partitionOf(group, count);
    return new TopicPartition(GROUPS, partition);
  }

  public Node coordinator(String group) throws Exception {
    return describe(partitionOf(group)).leader();
  }

  /** As an operator or the leader balance does it: no node fails, and no connection ends. */
  public void moveCoordinator(String group, int to) throws Exception {
    moveLeader(partitionOf(group), to);
    partitionOf(group);
  }

  public void moveLeader(TopicPartition partition, int to) throws Exception {
    List<Integer> order = new ArrayList<>(List.of(to));
    IDS.stream().filter(it -> it != to).forEach(order::add);
    var reassignment = Optional.of(new NewPartitionReassignment(order));
    admin.alterPartitionReassignments(Map.of(partition, reassignment)).all().get();
    until(
        () -> {
          admin.electLeaders(ElectionType.PREFERRED, Set.of(partition)).partitions().get();
          return isLedBy(partition, to);
        });
  }

  /** Sends one request on a connection of its own. */
  public static <T extends ApiMessage> T sendRequest(Node node, ApiMessage request, int version)
      throws IOException {
    try (var connection = new WireConnection(node)) {
      return connection.send(request, version);
    }
  }

  /** Polls in this thread, because Kafka's consumer allows only one, for up to a minute. */
  public static void until(Callable<Boolean> condition) {
    Awaitility.await()
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofMinutes(1))
        .until(condition);
  }
}
