package io.tidemark.internal.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidCommitOffsetSizeException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Groups continue where they could be blocked for good. The node has Akka's default frames. */
@Timeout(120)
@Tag("long")
class BlockedCoordinatorTest {
  private static final int PORT = FreePorts.find(1).get(0);
  private static final int LOGS = 8;

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode()
          .withSettings("tidemark.kafka.port = " + PORT)
          .withSettings("tidemark.max-frame-size = 256 KiB");

  private final Admin admin = Clients.admin(PORT);

  @AfterEach
  void close() {
    admin.close();
  }

  /** With 4,000 characters of three bytes beside each offset. */
  private KafkaFuture<Void> commit(String group, int partitions) {
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    for (int i = 0; i < partitions; i++) {
      offsets.put(new TopicPartition("wide", i), new OffsetAndMetadata(1, "\u20ac".repeat(4_000)));
    }
    return admin.alterConsumerGroupOffsets(group, offsets).all();
  }

  @Test
  void an_offset_commit_larger_than_the_frame_size_is_rejected_and_a_smaller_commit_still_succeeds()
      throws Exception {
    KIT.createTopic("wide", 25);

    Throwable failure = assertThrows(ExecutionException.class, commit("large", 25)::get).getCause();
    assertInstanceOf(InvalidCommitOffsetSizeException.class, failure);

    commit("large", 13).get();
    assertEquals(
        13, admin.listConsumerGroupOffsets("large").partitionsToOffsetAndMetadata().get().size());
  }

  @Test
  void a_group_consumes_again_after_an_operator_aborts_a_hanging_transaction_with_its_offsets()
      throws Exception {
    KIT.createTopic("in", 1);
    KIT.createTopic("out", 1);
    var copier = Clients.producer(PORT, "transactional.id", "copier");
    try (var producer = Clients.producer(PORT);
        var consumer = Clients.consumer(PORT, "group.id", "billing")) {
      producer.send(new ProducerRecord<>("in", "order")).get();
      copier.initTransactions();
      copier.beginTransaction();
      copier.send(new ProducerRecord<>("out", "invoice")).get();
      copier.sendOffsetsToTransaction(
          Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(1)), consumer.groupMetadata());
    }
    copier.close(Duration.ZERO);
    loseTransactionLog(Math.floorMod("copier".hashCode(), LOGS));

    assertEquals(2, abortOpenTransactions());

    try (var consumer =
        Clients.consumer(PORT, "group.id", "billing", "auto.offset.reset", "earliest")) {
      consumer.subscribe(List.of("in"));
      assertEquals(List.of("order"), ThreeBrokers.pollValues(consumer, 1));
    }
  }

  private static void loseTransactionLog(int partition) throws Exception {
    Path dir = Path.of(KIT.node(1).settings().config().getString("tidemark.storage.directory"));
    var topic = KIT.client().describeTopic(TopicName.TRANSACTIONS).toCompletableFuture().get();
    KIT.stop(1);
    try (Stream<Path> all = Files.walk(dir)) {
      for (Path file : all.sorted(Comparator.reverseOrder()).toList()) {
        if (dir.relativize(file).toString().contains(topic.topicId() + "-" + partition)) {
          Files.delete(file);
        }
      }
    }
    KIT.restart(1);
    KIT.leader("in", 0);
    KIT.client()
        .admin()
        .electUncleanLeader(TopicName.TRANSACTIONS, partition)
        .toCompletableFuture()
        .get();
  }

  /** As the commands find-hanging and abort do it. Returns the number of aborted ones. */
  private int abortOpenTransactions() throws Exception {
    List<TopicPartition> all = new ArrayList<>(List.of(new TopicPartition("out", 0)));
    IntStream.range(0, LOGS).forEach(i -> all.add(new TopicPartition(TopicName.GROUPS, i)));
    int aborted = 0;
    for (var found : admin.describeProducers(all).all().get().entrySet()) {
      for (ProducerState it : found.getValue().activeProducers()) {
        if (it.currentTransactionStartOffset().isPresent()) {
          var abort =
              new AbortTransactionSpec(
                  found.getKey(),
                  it.producerId(),
                  (short) it.producerEpoch(),
                  it.coordinatorEpoch().orElse(0));
          admin.abortTransaction(abort).all().get();
          aborted++;
        }
      }
    }
    return aborted;
  }
}
