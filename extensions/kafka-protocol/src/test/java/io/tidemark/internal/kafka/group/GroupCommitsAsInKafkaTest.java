package io.tidemark.internal.kafka.group;

import static io.tidemark.internal.kafka.ThreeBrokers.pollValues;
import static io.tidemark.internal.kafka.ThreeBrokers.uniqueName;
import static io.tidemark.internal.kafka.ThreeBrokers.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.kafka.ThreeBrokers;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which commits of Kafka's consumers count, also when their coordinator moves. */
@Tag("long")
@Timeout(150)
class GroupCommitsAsInKafkaTest {
  @RegisterExtension static final ThreeBrokers BROKERS = new ThreeBrokers();

  private static final Duration POLL = Duration.ofMillis(20);

  private final String group = uniqueName();

  private int moveCoordinator() throws Exception {
    int before = BROKERS.coordinator(group).id();
    BROKERS.moveCoordinator(group, before % 3 + 1);
    return before;
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void a_commit_succeeds_in_the_same_generation_after_the_coordinator_has_moved(String protocol)
      throws Exception {
    String topic = BROKERS.topicWithRecords(1, 10);
    try (var consumer = BROKERS.consumer(group, protocol)) {
      consumer.subscribe(List.of(topic));
      pollValues(consumer, 10);
      ConsumerGroupMetadata before = consumer.groupMetadata();

      moveCoordinator();
      consumer.commitSync();

      assertEquals(10, BROKERS.committed(group, new TopicPartition(topic, 0)));
      assertEquals(before, consumer.groupMetadata());
    }
  }

  /** The two consumers never run at the same time, so neither may be fenced. */
  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void a_restarted_static_member_is_not_fenced_when_the_coordinator_returns(String protocol)
      throws Exception {
    String topic = BROKERS.topicWithRecords(1, 10);
    int home;
    try (var before = BROKERS.consumer(group, protocol, "group.instance.id", "pod-0")) {
      before.subscribe(List.of(topic));
      pollValues(before, 10);
      home = moveCoordinator();
      before.commitSync(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0)));
    }
    try (var after = BROKERS.consumer(group, protocol, "group.instance.id", "pod-0")) {
      after.subscribe(List.of(topic));
      pollValues(after, 10);

      BROKERS.moveCoordinator(group, home);
      after.commitSync();

      assertEquals(10, BROKERS.committed(group, new TopicPartition(topic, 0)));
    }
  }

  private static void copy(
      KafkaProducer<String, String> producer,
      List<String> values,
      List<String> fromAndTo,
      ConsumerGroupMetadata readAs) {
    var next = new OffsetAndMetadata(Long.parseLong(values.get(values.size() - 1)) + 1);
    producer.beginTransaction();
    values.forEach(it -> producer.send(new ProducerRecord<>(fromAndTo.get(1), 0, null, it)));
    try {
      producer.sendOffsetsToTransaction(
          Map.of(new TopicPartition(fromAndTo.get(0), 0), next), readAs);
      producer.commitTransaction();
    } catch (CommitFailedException fenced) {
      producer.abortTransaction();
    }
  }

  private void awaitNoMembers() {
    until(
        () ->
            BROKERS
                .admin()
                .describeConsumerGroups(List.of(group))
                .all()
                .get()
                .get(group)
                .members()
                .isEmpty());
  }

  /** A worker finishes late, with the group metadata of the poll that returned its records. */
  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void
      a_transactional_commit_from_an_old_generation_is_fenced_even_if_the_member_owns_the_partition_again(
          String protocol) throws Exception {
    List<String> topics = List.of(BROKERS.topicWithRecords(1, 3), BROKERS.topic(1));
    try (var slow = BROKERS.consumer(group, protocol, "max.poll.interval.ms", "1500");
        var slowProducer = BROKERS.transactional(uniqueName());
        var otherProducer = BROKERS.transactional(uniqueName())) {
      slow.subscribe(topics.subList(0, 1));
      List<String> late = pollValues(slow, 3);
      ConsumerGroupMetadata readAs = slow.groupMetadata();

      awaitNoMembers();
      try (var other = BROKERS.consumer(group, protocol)) {
        other.subscribe(topics.subList(0, 1));
        copy(otherProducer, pollValues(other, 3), topics, other.groupMetadata());
      }
      until(
          () -> {
            slow.poll(POLL);
            return slow.groupMetadata().generationId() > readAs.generationId()
                && !slow.assignment().isEmpty();
          });
      copy(slowProducer, late, topics, readAs);
    }
    assertEquals(List.of("0", "1", "2"), BROKERS.committedValues(topics.get(1)));
  }

  /** A classic consumer sends no heartbeat while another thread has this lock. */
  private static Object heartbeatLock(KafkaConsumer<?, ?> consumer) throws Exception {
    Object part = consumer;
    for (String name : List.of("delegate", "coordinator")) {
      Field field = part.getClass().getDeclaredField(name);
      field.setAccessible(true);
      part = field.get(part);
    }
    return part;
  }

  /** The consumer freezes for longer than its session timeout, while its partition is paused. */
  @Test
  void a_cooperative_member_whose_session_has_ended_does_not_continue_at_its_old_position()
      throws Exception {
    List<String> topics = List.of(BROKERS.topicWithRecords(1, 6), BROKERS.topic(1));
    String[] settings = {
      "partition.assignment.strategy",
      CooperativeStickyAssignor.class.getName(),
      "session.timeout.ms",
      ThreeBrokers.isKafka() ? "6000" : "3000",
      "max.poll.records",
      "3"
    };
    try (var frozen = BROKERS.consumer(group, "classic", settings);
        var frozenProducer = BROKERS.transactional(uniqueName());
        var otherProducer = BROKERS.transactional(uniqueName())) {
      frozen.subscribe(topics.subList(0, 1));
      copy(frozenProducer, pollValues(frozen, 3), topics, frozen.groupMetadata());
      int generation = frozen.groupMetadata().generationId();
      frozen.pause(frozen.assignment());

      synchronized (heartbeatLock(frozen)) {
        awaitNoMembers();
        try (var other = BROKERS.consumer(group, "classic", settings)) {
          other.subscribe(topics.subList(0, 1));
          copy(otherProducer, pollValues(other, 3), topics, other.groupMetadata());
        }
      }
      until(
          () -> frozen.poll(POLL).isEmpty() && frozen.groupMetadata().generationId() > generation);

      assertEquals(6, frozen.position(new TopicPartition(topics.get(0), 0)));
    }
    assertEquals(List.of("0", "1", "2", "3", "4", "5"), BROKERS.committedValues(topics.get(1)));
  }

  /** The loop keeps the offsets of all that it has handled in one map, and commits that map. */
  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void a_commit_that_includes_a_partition_now_owned_by_another_member_is_accepted(String protocol)
      throws Exception {
    String topic = BROKERS.topicWithRecords(2, 3);
    try (var first = BROKERS.consumer(group, protocol);
        var second = BROKERS.consumer(group, protocol)) {
      first.subscribe(List.of(topic));
      pollValues(first, 6);
      Map<TopicPartition, OffsetAndMetadata> handled = new HashMap<>();
      first.assignment().forEach(it -> handled.put(it, new OffsetAndMetadata(2)));
      second.subscribe(List.of(topic));
      until(
          () -> {
            first.poll(POLL);
            second.poll(POLL);
            return first.assignment().size() == 1 && second.assignment().size() == 1;
          });
      TopicPartition kept = first.assignment().iterator().next();

      handled.put(kept, new OffsetAndMetadata(3));
      first.commitSync(handled);

      assertEquals(3, BROKERS.committed(group, kept));
      assertEquals(2, BROKERS.committed(group, new TopicPartition(topic, 1 - kept.partition())));
    }
  }

  /** A member of KIP-848 that wants another topic joins and leaves. */
  private void visit(Node coordinator, String topic) throws Exception {
    var request =
        new ConsumerGroupHeartbeatRequestData().setGroupId(group).setMemberId(uniqueName());
    var join =
        request
            .duplicate()
            .setRebalanceTimeoutMs(5_000)
            .setSubscribedTopicNames(List.of(topic))
            .setTopicPartitions(List.of());
    for (var each : List.of(join, request.setMemberEpoch(-1))) {
      ConsumerGroupHeartbeatResponseData response = ThreeBrokers.sendRequest(coordinator, each, 1);
      assertEquals(0, response.errorCode(), response.errorMessage());
    }
  }

  @Test
  void a_members_offset_commits_succeed_while_other_members_join_and_leave() throws Exception {
    var own = new TopicPartition(BROKERS.topicWithRecords(1, 1), 0);
    String other = BROKERS.topic(1);
    try (var consumer = BROKERS.consumer(group, "consumer")) {
      consumer.subscribe(List.of(own.topic()));
      pollValues(consumer, 1);
      Node coordinator = BROKERS.coordinator(group);

      for (int offset = 1; offset <= 20; offset++) {
        visit(coordinator, other);
        consumer.commitSync(Map.of(own, new OffsetAndMetadata(offset)));
      }

      assertEquals(20, BROKERS.committed(group, own));
    }
  }

  /** {@code commitAsync} promises that commits are applied in the order of the calls. */
  @Test
  void asynchronous_commits_are_applied_in_order_while_other_members_come_and_go()
      throws Exception {
    var own = new TopicPartition(BROKERS.topicWithRecords(1, 1), 0);
    String other = BROKERS.topic(1);
    List<Integer> acknowledged = new ArrayList<>(List.of(-1));
    try (var consumer = BROKERS.consumer(group, "classic")) {
      consumer.subscribe(List.of(own.topic()));
      pollValues(consumer, 1);
      Node coordinator = BROKERS.coordinator(group);
      AtomicInteger responseCount = new AtomicInteger();
      for (int next = 0; next < 200; ) {
        visit(coordinator, other);
        for (int i = 0; i < 10; i++) {
          int offset = next++;
          consumer.commitAsync(
              Map.of(own, new OffsetAndMetadata(offset)),
              (offsets, failure) -> {
                acknowledged.add(failure == null ? offset : -1);
                responseCount.incrementAndGet();
              });
        }
        int sent = next;
        until(() -> consumer.poll(POLL).count() >= 0 && responseCount.get() == sent);

        int highest = acknowledged.stream().max(Integer::compare).orElseThrow();
        assertEquals(highest, BROKERS.committed(group, own));
      }
    }
    // Kafka rejects all of these commits, which the promise allows.
    if (!ThreeBrokers.isKafka()) {
      assertThat(acknowledged).anyMatch(it -> it >= 0);
    }
  }
}
