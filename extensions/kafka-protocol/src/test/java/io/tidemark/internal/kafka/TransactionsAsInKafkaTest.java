package io.tidemark.internal.kafka;

import static io.tidemark.internal.kafka.ThreeBrokers.uniqueName;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Transactions, for which Tidemark gives the same answers as Apache Kafka. */
@Timeout(120)
@Tag("long")
class TransactionsAsInKafkaTest {
  @RegisterExtension static final ThreeBrokers BROKERS = new ThreeBrokers();

  @Test
  void a_transaction_commits_offsets_after_the_coordinator_of_the_group_has_moved()
      throws Exception {
    TopicPartition input = new TopicPartition(BROKERS.topicWithRecords(1, 2), 0);
    String output = BROKERS.topic(1);
    String group = uniqueName();
    try (var consumer = BROKERS.consumer(group, "classic");
        var producer = BROKERS.transactional(uniqueName())) {
      consumer.assign(List.of(input));
      producer.beginTransaction();
      ThreeBrokers.pollValues(consumer, 2)
          .forEach(it -> producer.send(new ProducerRecord<>(output, it)));
      producer.sendOffsetsToTransaction(
          Map.of(input, new OffsetAndMetadata(2)), consumer.groupMetadata());
      BROKERS.moveCoordinator(group, BROKERS.coordinator(group).id() % 3 + 1);
      producer.commitTransaction();
    }
    assertEquals(List.of("0", "1"), BROKERS.committedValues(output));
    ThreeBrokers.until(() -> BROKERS.committed(group, input) == 2);
  }

  /** Kafka accepts all of these requests (KAFKA-17754). */
  @Test
  void unlike_in_kafka_requests_on_an_abandoned_connection_do_not_change_the_next_transaction()
      throws Exception {
    assumeFalse(ThreeBrokers.isKafka(), "Kafka has this fault");
    String topic = BROKERS.topic(1);
    String group = uniqueName();
    Node leader = BROKERS.describe(new TopicPartition(topic, 0)).leader();
    Coordinators coordinators = new Coordinators(BROKERS);
    Node groupCoordinator = coordinators.ofGroup(group);
    var offsets =
        new TxnOffsetCommitRequestTopic()
            .setName(topic)
            .setPartitions(List.of(new TxnOffsetCommitRequestPartition()));
    var commit = new TxnOffsetCommitRequestData().setGroupId(group).setTopics(List.of(offsets));
    var producer = new WireProducer(coordinators, /* legacy= */ true);
    List<IntSupplier> requests =
        List.of(
            () -> producer.addPartition(topic),
            () -> producer.addOffsets(group),
            () -> producer.produce(leader, topic, 9),
            () -> producer.commitOffsets(groupCoordinator, commit, 3));
    assertEquals(0, producer.init(60_000));
    assertEquals(0, producer.addPartition(topic));
    assertEquals(0, producer.end(/* commit= */ false));
    requests.forEach(it -> assertEquals(0, it.getAsInt()));

    producer.isDelayed = true;
    producer.sequence = 1;

    int retry = Errors.COORDINATOR_LOAD_IN_PROGRESS.code();
    assertEquals(retry, producer.end(/* commit= */ false));
    assertEquals(retry, producer.initAgain());
    assertEquals(
        List.of(retry, retry, (int) Errors.NOT_ENOUGH_REPLICAS.code(), retry),
        requests.stream().map(IntSupplier::getAsInt).toList());
    producer.isDelayed = false;
    assertEquals(0, producer.end(/* commit= */ true));
  }

  /** KIP-664: find-hanging and abort begin with this request. */
  @Test
  void describe_producers_shows_an_open_transaction_on_the_groups_offsets_partition()
      throws Exception {
    TopicPartition input = new TopicPartition(BROKERS.topic(1), 0);
    String group = uniqueName();
    TopicPartition log = BROKERS.partitionOf(group);
    try (var consumer = BROKERS.consumer(group, "classic");
        var producer = BROKERS.transactional(uniqueName())) {
      producer.beginTransaction();
      producer.sendOffsetsToTransaction(
          Map.of(input, new OffsetAndMetadata(1)), consumer.groupMetadata());
      assertEquals(1, openTransactions(log));

      producer.abortTransaction();
      ThreeBrokers.until(() -> openTransactions(log) == 0);
    }
  }

  private static long openTransactions(TopicPartition partition) throws Exception {
    var known = BROKERS.admin().describeProducers(List.of(partition)).partitionResult(partition);
    return known.get().activeProducers().stream()
        .filter(it -> it.currentTransactionStartOffset().isPresent())
        .count();
  }

  /**
   * Each start of this producer has a new transactional id, so only the time-out ends the old one.
   */
  @Test
  void pending_offsets_of_a_dead_producer_are_discarded_at_the_transaction_timeout()
      throws Exception {
    TopicPartition input = new TopicPartition(BROKERS.topicWithRecords(1, 3), 0);
    String group = uniqueName();
    try (var consumer = BROKERS.consumer(group, "classic")) {
      var producer = BROKERS.transactional(uniqueName(), "transaction.timeout.ms", "2000");
      producer.beginTransaction();
      producer.sendOffsetsToTransaction(
          Map.of(input, new OffsetAndMetadata(3)), consumer.groupMetadata());
      producer.close(Duration.ZERO);
      BROKERS.moveCoordinator(group, BROKERS.coordinator(group).id() % 3 + 1);

      consumer.subscribe(List.of(input.topic()));

      assertEquals(List.of("0", "1", "2"), ThreeBrokers.pollValues(consumer, 3));
    }
  }
}
