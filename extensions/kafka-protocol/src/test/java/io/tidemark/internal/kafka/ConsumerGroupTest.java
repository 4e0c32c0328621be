package io.tidemark.internal.kafka;

import static io.tidemark.internal.kafka.ThreeBrokers.until;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.Consumer.DrainingControl;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Groups whose members are Kafka's consumers, native ones, or both. */
@Tag("long")
class ConsumerGroupTest {
  private static final int PORT = FreePorts.find(1).get(0);
  private static final int PARTITIONS = 6;
  private static final String ASSIGNOR = "partition.assignment.strategy";
  private static final String PACKAGE = "org.apache.kafka.clients.consumer.";

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode().withSettings("tidemark.kafka.port = " + PORT);

  /** A consumer of Kafka's, on a thread of its own until it is closed. */
  private static final class Member implements AutoCloseable {
    private final List<String> values = Collections.synchronizedList(new ArrayList<>());
    private final Thread thread;
    private volatile Set<TopicPartition> assigned = Set.of();
    private volatile boolean closed;
    private volatile RuntimeException failure;

    Member(String group, String topic, List<String> protocol) {
      List<String> settings = new ArrayList<>(protocol);
      settings.addAll(List.of("group.id", group, "auto.offset.reset", "earliest"));
      thread = new Thread(() -> run(topic, settings.toArray(String[]::new)));
      thread.start();
    }

    private void run(String topic, String... settings) {
      try (KafkaConsumer<String, String> consumer = Clients.consumer(PORT, settings)) {
        consumer.subscribe(List.of(topic));
        while (!closed) {
          consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
          assigned = Set.copyOf(consumer.assignment());
        }
      } catch (RuntimeException e) {
        failure = e;
      }
    }

    /** Returns all that it has read. */
    List<String> leave() {
      closed = true;
      try {
        thread.join();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
      return values;
    }

    @Override
    public void close() {
      leave();
    }
  }

  private static List<String> produce(String topic, int from, int to) {
    List<String> values = IntStream.range(from, to).mapToObj(Integer::toString).toList();
    try (KafkaProducer<String, String> producer = Clients.producer(PORT)) {
      for (int i = from; i < to; i++) {
        producer.send(new ProducerRecord<>(topic, i % PARTITIONS, null, Integer.toString(i)));
      }
    }
    return values;
  }

  private static List<String> sorted(List<String> values) {
    return values.stream().sorted(Comparator.comparingInt(Integer::parseInt)).toList();
  }

  /** KIP-848's is the one in which brokers assign. */
  private enum Protocol {
    EAGER(ASSIGNOR, PACKAGE + "RangeAssignor", "heartbeat.interval.ms", "100"),
    COOPERATIVE(ASSIGNOR, PACKAGE + "CooperativeStickyAssignor", "heartbeat.interval.ms", "100"),
    OPAQUE(ASSIGNOR, StreamLike.class.getName(), "heartbeat.interval.ms", "100"),
    KIP_848("group.protocol", "consumer");

    private final List<String> settings;

    Protocol(String... settings) {
      this.settings = List.of(settings);
    }
  }

  @ParameterizedTest
  @EnumSource
  void two_consumers_share_the_partitions_and_one_takes_over_all_when_the_other_leaves(
      Protocol protocol) throws InterruptedException {
    String topic = "shared-" + protocol;
    KIT.createTopic(topic, PARTITIONS);
    List<String> all = new ArrayList<>(produce(topic, 0, 60));
    List<String> read = new ArrayList<>();
    try (Member one = new Member(topic, topic, protocol.settings)) {
      until(() -> one.values.size() == 60);
      try (Member two = new Member(topic, topic, protocol.settings)) {
        until(() -> one.assigned.size() == 3 && two.assigned.size() == 3);
        Set<TopicPartition> both = new HashSet<>(one.assigned);
        both.addAll(two.assigned);
        assertEquals(PARTITIONS, both.size());
        all.addAll(produce(topic, 60, 120));
        until(() -> one.values.size() + two.values.size() == 120);
        assertEquals(30, two.values.size());
        read.addAll(two.leave());
      }
      until(() -> one.assigned.size() == PARTITIONS);
      all.addAll(produce(topic, 120, 180));
      until(() -> one.values.size() == 150);
      read.addAll(one.leave());
    }

    assertEquals(all, sorted(read));
  }

  private static List<String> named(Protocol protocol, String instance) {
    List<String> settings = new ArrayList<>(protocol.settings);
    settings.addAll(List.of("group.instance.id", instance));
    return settings;
  }

  @Test
  void a_static_member_gets_the_same_partitions_after_a_restart() throws InterruptedException {
    KIT.createTopic("static", PARTITIONS);
    try (Member one = new Member("static", "static", named(Protocol.EAGER, "one"));
        Member two = new Member("static", "static", named(Protocol.EAGER, "two"))) {
      until(() -> one.assigned.size() == 3 && two.assigned.size() == 3);
      Set<TopicPartition> before = two.assigned;
      two.leave();

      try (Member again = new Member("static", "static", named(Protocol.EAGER, "two"))) {
        until(() -> !again.assigned.isEmpty());
        assertEquals(before, again.assigned);
        assertEquals(3, one.assigned.size());
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"EAGER", "OPAQUE"})
  void the_older_of_two_classic_members_with_the_same_instance_id_is_fenced(Protocol protocol)
      throws InterruptedException {
    String name = "fenced-" + protocol;
    KIT.createTopic(name, 1);
    try (Member older = new Member(name, name, named(protocol, "one"))) {
      until(() -> older.assigned.size() == 1);
      try (Member newer = new Member(name, name, named(protocol, "one"))) {
        until(() -> newer.assigned.size() == 1);
        until(() -> older.failure instanceof FencedInstanceIdException);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"EAGER", "COOPERATIVE", "KIP_848"})
  void a_native_consumer_and_a_kafka_consumer_share_a_group_and_read_each_record_once(
      Protocol protocol) throws Exception {
    String name = "mixed-" + protocol;
    KIT.createTopic(name, PARTITIONS);
    List<String> natively = Collections.synchronizedList(new ArrayList<>());
    DrainingControl<?> control =
        Consumer.committableSource(
                ConsumerSettings.create(KIT.client(), Deserializer.string(), Deserializer.string())
                    .withGroupId(name),
                Subscriptions.topics(name))
            .map(
                message -> {
                  natively.add(message.record().value());
                  return message.committableOffset();
                })
            .toMat(
                Committer.sink(CommitterSettings.create(KIT.client())),
                Consumer::createDrainingControl)
            .run(KIT.system());
    List<String> all = new ArrayList<>(produce(name, 0, 60));
    until(() -> natively.size() == 60);

    try (Member kafka = new Member(name, name, protocol.settings)) {
      until(() -> kafka.assigned.size() == 3);
      all.addAll(produce(name, 60, 120));
      until(() -> natively.size() + kafka.values.size() == 120);
      assertEquals(30, kafka.values.size());

      control.drainAndShutdown().toCompletableFuture().get(60, TimeUnit.SECONDS);
      until(() -> kafka.assigned.size() == PARTITIONS);
      all.addAll(produce(name, 120, 180));
      until(() -> natively.size() + kafka.values.size() == 180);
      natively.addAll(kafka.values);
    }

    assertEquals(all, sorted(natively));
  }

  @Test
  void an_offset_is_kept_with_its_metadata() {
    KIT.createTopic("noted", 2);
    TopicPartition partition = new TopicPartition("noted", 1);
    TopicPartition other = new TopicPartition("noted", 0);
    try (KafkaConsumer<String, String> consumer = Clients.consumer(PORT, "group.id", "noted")) {
      consumer.assign(List.of(partition));

      consumer.commitSync(Map.of(partition, new OffsetAndMetadata(7, "a note")));

      Map<TopicPartition, OffsetAndMetadata> found = consumer.committed(Set.of(partition, other));
      assertEquals(new OffsetAndMetadata(7, "a note"), found.get(partition));
      assertNull(found.get(other));
    }
  }

  @Test
  @Timeout(60)
  void the_broker_assigns_the_topics_that_match_a_regex_subscription() {
    KIT.createTopic("pattern-1", 1);
    try (var consumer =
        Clients.consumer(PORT, "group.id", "pattern", "group.protocol", "consumer")) {
      consumer.subscribe(new SubscriptionPattern("pattern-[0-9]"));
      while (consumer.assignment().isEmpty()) {
        consumer.poll(Duration.ofMillis(20));
      }
      assertEquals(Set.of(new TopicPartition("pattern-1", 0)), consumer.assignment());
    }
  }

  /** With the name that Kafka Streams uses. */
  public static final class StreamLike extends RangeAssignor {
    @Override
    public String name() {
      return "stream";
    }
  }
}
