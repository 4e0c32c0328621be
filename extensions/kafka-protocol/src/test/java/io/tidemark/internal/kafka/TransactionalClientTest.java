package io.tidemark.internal.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.security.RequestStatistics;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Transactions of Kafka's Java client. */
@Timeout(120)
class TransactionalClientTest {
  private static final int PORT = FreePorts.find(1).get(0);

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode().withSettings("tidemark.kafka.port = " + PORT);

  private final Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + PORT));

  @AfterEach
  void close() {
    admin.close(Duration.ZERO);
  }

  private static KafkaProducer<String, String> producer(String id) {
    var producer = Clients.producer(PORT, "transactional.id", id, "retry.backoff.ms", "10");
    producer.initTransactions();
    return producer;
  }

  private static void begin(KafkaProducer<String, String> producer, String topic, String value)
      throws Exception {
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(topic, 0, null, value)).get();
  }

  private static KafkaConsumer<String, String> consumer(String group) {
    return Clients.consumer(
        PORT,
        "group.id",
        group,
        "isolation.level",
        "read_committed",
        "auto.offset.reset",
        "earliest",
        "enable.auto.commit",
        "false",
        "fetch.max.wait.ms",
        "20");
  }

  private static List<String> readTo(KafkaConsumer<String, String> consumer, String last) {
    List<String> values = new ArrayList<>();
    while (!values.contains(last)) {
      consumer.poll(Duration.ofSeconds(1)).forEach(it -> values.add(it.value()));
    }
    return values;
  }

  @Test
  void t27_records_and_offsets_become_visible_only_if_their_transaction_commits() throws Exception {
    TopicPartition partition = new TopicPartition("copied", 0);
    try (var producer = producer("copier");
        var consumer = consumer("copiers")) {
      begin(producer, "copied", "aborted");
      producer.abortTransaction();
      begin(producer, "copied", "first");
      producer.commitTransaction();
      consumer.subscribe(List.of("copied"));
      assertEquals(List.of("first"), readTo(consumer, "first"));

      begin(producer, "copied", "second");
      producer.sendOffsetsToTransaction(
          Map.of(partition, new OffsetAndMetadata(3)), consumer.groupMetadata());
      assertEquals(4, consumer.endOffsets(List.of(partition)).get(partition));
      assertThrows(
          TimeoutException.class,
          () -> consumer.committed(Set.of(partition), Duration.ofMillis(300)));
      producer.commitTransaction();
      producer.beginTransaction();
      producer.sendOffsetsToTransaction(
          Map.of(partition, new OffsetAndMetadata(5)), consumer.groupMetadata());
      producer.abortTransaction();

      assertEquals(List.of("second"), readTo(consumer, "second"));
      assertEquals(3, consumer.committed(Set.of(partition)).get(partition).offset());

      ConsumerGroupMetadata left = consumer.groupMetadata();
      consumer.unsubscribe();
      producer.beginTransaction();
      assertThrows(
          CommitFailedException.class,
          () ->
              producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(6)), left));
      producer.abortTransaction();
    }
  }

  @Test
  @Tag("long")
  void a_new_producer_with_the_same_transactional_id_fences_the_old_producer() throws Exception {
    try (var old = producer("twice");
        var consumer = consumer("fenced")) {
      begin(old, "fenced", "old");
      try (var next = producer("twice")) {
        begin(next, "fenced", "new");
        assertThrows(ProducerFencedException.class, old::commitTransaction);
        next.commitTransaction();
      }
      consumer.assign(List.of(new TopicPartition("fenced", 0)));
      assertEquals(List.of("new"), readTo(consumer, "new"));
    }
  }

  @Test
  @Tag("long")
  void an_operator_finds_and_aborts_an_open_transaction() throws Exception {
    TopicPartition partition = new TopicPartition("stuck", 0);
    try (var stuck = producer("stuck-1");
        var other = producer("other");
        var consumer = consumer("stuck")) {
      begin(stuck, "stuck", "open");
      begin(other, "stuck", "behind");
      other.commitTransaction();

      var filter =
          new ListTransactionsOptions()
              .filterStates(List.of(TransactionState.ONGOING))
              .filterOnTransactionalIdPattern("stuck-.");
      TransactionDescription described =
          admin.describeTransactions(List.of("stuck-1")).description("stuck-1").get();
      assertEquals(
          List.of(
              new TransactionListing("stuck-1", described.producerId(), TransactionState.ONGOING)),
          List.copyOf(admin.listTransactions(filter).all().get()));
      assertEquals(Set.of(partition), described.topicPartitions());
      ProducerState open =
          admin
              .describeProducers(List.of(partition))
              .partitionResult(partition)
              .get()
              .activeProducers()
              .stream()
              .filter(it -> it.currentTransactionStartOffset().orElse(-1) == 0)
              .findAny()
              .orElseThrow();
      admin
          .abortTransaction(
              new AbortTransactionSpec(
                  partition, open.producerId(), (short) open.producerEpoch(), 0))
          .all()
          .get();

      consumer.assign(List.of(partition));
      assertEquals(List.of("behind"), readTo(consumer, "behind"));
    }
  }

  @Test
  void listing_transactions_with_an_expensive_regex_and_describing_an_unknown_id_are_rejected() {
    var bomb = new ListTransactionsOptions().filterOnTransactionalIdPattern("((a{999}){999}){999}");
    assertInstanceOf(
        InvalidRegularExpression.class,
        assertThrows(ExecutionException.class, admin.listTransactions(bomb).all()::get).getCause());
    assertInstanceOf(
        TransactionalIdNotFoundException.class,
        assertThrows(
                ExecutionException.class, admin.describeTransactions(List.of("none")).all()::get)
            .getCause());
  }

  @Test
  @Tag("long")
  void records_of_an_open_transaction_do_not_wake_a_fetch_of_committed_records() throws Exception {
    KIT.createTopic("open", 2);
    try (var producer = producer("open");
        var consumer =
            Clients.consumer(
                PORT,
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                "20000")) {
      consumer.assign(List.of(new TopicPartition("open", 0), new TopicPartition("open", 1)));
      begin(producer, "open", "first");
      producer.commitTransaction();
      // The client sends its next fetch before it returns these records.
      readTo(consumer, "first");
      long before = fetches();

      begin(producer, "open", "second");
      for (int i = 0; i < 100; i++) {
        producer.send(new ProducerRecord<>("open", 0, null, "record " + i)).get();
      }
      long whileOpen = fetches() - before;
      producer.commitTransaction();

      assertEquals(101, readTo(consumer, "record 99").size());
      assertThat(whileOpen).as(whileOpen + " fetches").isLessThan(20);
      consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
  }

  private static long fetches() {
    return Node.of(KIT.node(1)).requestStatistics().stream()
        .filter(it -> it.request().equals("Fetch"))
        .mapToLong(RequestStatistics::responseCount)
        .sum();
  }
}
