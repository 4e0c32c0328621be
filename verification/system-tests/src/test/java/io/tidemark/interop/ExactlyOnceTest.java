package io.tidemark.interop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.Cancellable;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.jvm.Seeds;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Kafka's transactional copier and a Streams word count run while nodes and both programs are
 * killed.
 */
@Tag("long")
@Tag("kafka-streams")
class ExactlyOnceTest {
  private static final int KILLS = Integer.getInteger("tidemark.exactly-once.kills", 2);
  private static final long SEED = Seeds.fromProperty("tidemark.exactly-once.seed");

  /** Enough to keep the copier busy. */
  private static final List<String> INPUT = Numbers.from(1, 10_000 * KILLS);

  private final Random random = new Random(SEED);
  private ForkedCluster brokers;
  private Path state;
  private Program copier;
  private Program streams;

  @BeforeEach
  void start() throws Exception {
    System.out.println("seed " + SEED);
    brokers = KafkaTools.startTidemark();
    for (String topic : List.of("input", "copies", "words", "counts")) {
      brokers.createTopic(topic, topic.equals("words") ? 2 : 1);
    }
    Kcat.write(brokers, "input", INPUT, "-X enable.idempotence=true");
    state = Program.directory("state");
    startPrograms();
  }

  @AfterEach
  void stop() throws IOException {
    Stream.of(copier, streams).filter(Objects::nonNull).forEach(Program::kill);
    brokers.close();
  }

  private void startPrograms() throws Exception {
    copier = copier(5);
    streams =
        KafkaTools.start(
            "kafka/programs/WordCount.java words counts application.id=counter bootstrap.servers=%s state.dir=%s processing.guarantee=exactly_once_v2 statestore.cache.max.bytes=0 group.instance.id=only",
            brokers.bootstrap(), state);
  }

  /** It reads its offset before it fences its predecessor, and so waits for that one's timeout. */
  private Program copier(int transactionSize) throws Exception {
    return KafkaTools.start(
        "org.apache.kafka.tools.TransactionalMessageCopier --broker-list %s --input-topic input --input-partition 0 --output-topic copies --consumer-group copier --transactional-id copier --enable-random-aborts --transaction-timeout 20000 --transaction-size %s",
        brokers.bootstrap(), transactionSize);
  }

  @Test
  void
      kafka_streams_and_a_transactional_copier_process_each_record_once_while_nodes_and_clients_are_killed()
          throws Exception {
    var producer =
        Producer.create(
            ProducerSettings.create(brokers.client(), Serializer.string(), Serializer.string()));
    Cancellable writing =
        Source.tick(
                Duration.ZERO,
                Duration.ofMillis(50),
                new ProducerRecord<String, String>("words", "tide"))
            .to(Sink.foreach(producer::send))
            .run(brokers.system());
    for (int kill = 0; kill < KILLS; kill++) {
      awaitProgress();
      if (kill % 3 == 1) {
        copier.kill();
        streams.kill();
        startPrograms();
      } else {
        brokers.nodes().start(killNode());
      }
    }
    awaitProgress();
    writing.cancel();
    producer.close().toCompletableFuture().get();
    copier.kill();
    copier(5_000).result();

    assertEquals(
        INPUT,
        Polling.until(
            "the copies", () -> Kcat.read(brokers, "copies", ""), it -> it.size() >= INPUT.size()));
    int words = Kcat.read(brokers, "words", "").size() + 2;
    assertEquals(Numbers.from(1, words), countsAfter(words));
    System.out.printf(
        "%s kills: %s records copied, %s words counted%n", KILLS, INPUT.size(), words);
  }

  /** Adds a last line to each partition, and waits until both are counted. */
  private List<String> countsAfter(int words) throws Exception {
    Kcat.write(brokers, "words", List.of("tide end0"), "-p 0");
    Kcat.write(brokers, "words", List.of("tide end1"), "-p 1");
    return Polling.until(
            "the counts",
            () -> Kcat.read(brokers, "counts", "-K ="),
            it -> it.containsAll(List.of("end0=1", "end1=1", "tide=" + words)))
        .stream()
        .filter(it -> it.startsWith("tide="))
        .map(it -> it.split("=")[1])
        .toList();
  }

  private int killNode() throws Exception {
    // With two nodes down, there would be no controller.
    brokers.awaitNodes();
    return switch (random.nextInt(4)) {
      case 0 -> brokers.killCoordinator(TopicName.TRANSACTIONS, "copier");
      case 1 -> brokers.killCoordinator(TopicName.GROUPS, "counter");
      case 2 -> brokers.killLeader("copies", 0);
      default -> brokers.killLeader("counts", 0);
    };
  }

  private void awaitProgress() throws Exception {
    for (String group : List.of("copier", "counter")) {
      long before = brokers.committed(group);
      Polling.until(
          "commits of " + group,
          () -> brokers.committed(group),
          it -> it > before || it == INPUT.size());
    }
  }
}
