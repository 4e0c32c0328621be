package io.tidemark.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.stream.javadsl.Sink;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.Compression;
import io.tidemark.common.GroupState;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients of several languages and ages, beside native ones. */
@Tag("long")
class ClientsTest {
  private static final int SESSION_MS = 10_000;
  private static ForkedCluster brokers;

  @BeforeAll
  static void start() throws Exception {
    brokers = KafkaTools.startTidemark();
  }

  @AfterAll
  static void stop() throws IOException {
    brokers.close();
  }

  private static ConsumerSettings<String, String> reading() {
    return ConsumerSettings.create(brokers.client(), Deserializer.string(), Deserializer.string());
  }

  private static void writeNatively(String topic, List<String> values, Compression compression) {
    var producer =
        Producer.create(
            ProducerSettings.create(brokers.client(), Serializer.string(), Serializer.string())
                .withCompression(compression));
    values.forEach(it -> producer.send(new ProducerRecord<>(topic, it, it)));
    producer.close().toCompletableFuture().join();
  }

  @ParameterizedTest
  @EnumSource
  void kcat_and_native_clients_read_each_others_records(Compression compression) throws Exception {
    String codec = compression.name().toLowerCase(Locale.ROOT);
    Kcat.write(brokers, codec, Numbers.from(1, 1_000), "-z " + codec);
    // This is librdkafka's highest level, which it lowers to the codec's own maximum.
    Kcat.write(brokers, codec, Numbers.from(1_001, 1_500), "-X compression.level=12 -z " + codec);
    writeNatively(codec, Numbers.from(1_501, 2_000), compression);

    List<String> read = Kcat.read(brokers, codec, "");
    assertEquals(Numbers.from(1, 2_000), Numbers.sorted(read));
    assertEquals(
        read,
        Consumer.plainSource(
                reading(), Subscriptions.assignmentFromEarliest(new TopicPartition(codec, 0)))
            .map(ConsumerRecord::value)
            .take(read.size())
            .runWith(Sink.seq(), brokers.system())
            .toCompletableFuture()
            .get(1, TimeUnit.MINUTES));
  }

  @Test
  void kafkas_own_compatibility_test_succeeds() throws Exception {
    String printed =
        KafkaTools.run(
            "org.apache.kafka.tools.ClientCompatibilityTest --bootstrap-server %s --topic compatibility --num-cluster-nodes 3 --offsets-for-times-supported true --cluster-id-supported true --expect-record-too-large-exception false --create-topics-supported true --describe-acls-supported true --describe-configs-supported true --idempotent-producer-supported true",
            brokers.bootstrap());
    assertEquals("SUCCESS.", printed.strip());
  }

  /** The topic and the group have the client's name. */
  private static void assertReadsAndCommits(String name, Callable<Program> client)
      throws Exception {
    brokers.createTopic(name, 3);
    assertEquals(Numbers.from(1, 100), Numbers.sorted(client.call().result()));
    assertEquals(100, brokers.committed(name));
  }

  @ParameterizedTest
  @ValueSource(strings = {"2.1.1", "2.8.2", "3.9.2", "4.4.0"})
  void a_java_client_writes_reads_and_commits(String version) throws Exception {
    // The newest one comes with the tools.
    String classPath = "target/clients/%s/*:%s".formatted(version, KafkaTools.classPath());
    assertReadsAndCommits(
        version,
        () ->
            Program.java(
                Program.SMALL,
                classPath,
                Program.words(
                    "kafka/programs/JavaClient.java %s %s", brokers.bootstrap(), version)));
  }

  @ParameterizedTest
  @CsvSource({
    "kafkajs, node kafka/programs/client.js",
    "kafka-python, /usr/bin/python3 kafka/programs/client.py",
    "librdkafka, bash kafka/programs/client.sh"
  })
  void a_client_of_another_language_writes_reads_and_commits(String name, String command)
      throws Exception {
    assertReadsAndCommits(
        name, () -> Program.start("%s %s %s", command, brokers.bootstrap(), name));
  }

  /** All run at once, because they must all be at the log's end before it grows. */
  @Test
  void every_kafka_client_reads_a_compacted_log_to_the_end_and_then_receives_a_new_record()
      throws Exception {
    List<String> survivors = CompactedTopic.create(brokers, "cleaned");
    String where = brokers.bootstrap() + " cleaned";
    Map<String, Program> clients = new TreeMap<>();
    try {
      for (String version : List.of("2.1.1", "2.8.2", "3.9.2", "4.4.0")) {
        String classPath = "target/clients/%s/*:%s".formatted(version, KafkaTools.classPath());
        List<String> command = Program.words("kafka/programs/Follow.java %s", where);
        clients.put(version, Program.java(Program.SMALL, classPath, command));
      }
      clients.put("kafkajs", Program.start("node kafka/programs/follow.js %s", where));
      clients.put(
          "kafka-python", Program.start("/usr/bin/python3 kafka/programs/follow.py %s", where));
      // kcat ends only when it has reached the high watermark.
      for (int bytes : CompactedTopic.FETCH_BYTES) {
        assertEquals(
            survivors, Kcat.read(brokers, "cleaned", "-X fetch.message.max.bytes=" + bytes));
      }
      awaitValues(clients, survivors);
      writeNatively("cleaned", List.of("later"), Compression.NONE);
      awaitValues(clients, Stream.concat(survivors.stream(), Stream.of("later")).toList());
    } finally {
      clients.values().forEach(Program::kill);
    }
  }

  /** Each client has a consumer for each fetch size, and prints the size before each value. */
  private static void awaitValues(Map<String, Program> clients, List<String> expected) {
    for (var client : clients.entrySet()) {
      Program program = client.getValue();
      int all = expected.size() * CompactedTopic.FETCH_BYTES.size();
      List<String> lines = Polling.until(client.getKey(), program::lines, it -> it.size() >= all);
      for (int bytes : CompactedTopic.FETCH_BYTES) {
        assertEquals(
            expected.stream().map(it -> bytes + " " + it).toList(),
            lines.stream().filter(it -> it.startsWith(bytes + " ")).toList(),
            client.getKey());
      }
    }
  }

  @Test
  void transactions_of_kafkas_java_client_2_1_are_visible_only_if_committed() throws Exception {
    brokers.createTopic("old", 1);
    Program.java(
            Program.SMALL,
            "target/clients/2.1.1/*:" + KafkaTools.classPath(),
            Program.words("kafka/programs/JavaTransactions.java %s old", brokers.bootstrap()))
        .result();
    assertOnlyTheCommitCounts("old");
  }

  @Test
  void transactions_of_librdkafka_are_visible_only_if_committed() throws Exception {
    brokers.createTopic("python", 1);
    Program.start("/usr/bin/python3 kafka/programs/transactions.py %s python", brokers.bootstrap())
        .result();
    assertOnlyTheCommitCounts("python");
  }

  /** The third transaction is open at offset 4, until the tool aborts it. */
  private static void assertOnlyTheCommitCounts(String name) throws Exception {
    Kcat.write(brokers, name, List.of("later"), "");
    assertEquals(List.of("committed"), Kcat.read(brokers, name, ""));
    assertEquals("committed".length(), brokers.committed(name));

    assertPrints(name + "\\s.*Ongoing", runTransactionsTool("list"));
    assertPrints(
        "Ongoing.*" + name + "-0", runTransactionsTool("describe --transactional-id " + name));
    // Only the heading: the coordinator knows this transaction.
    assertPrints(
        "^Topic.*\\s*$",
        runTransactionsTool("find-hanging --max-transaction-timeout 0 --topic " + name));
    assertEquals("", runTransactionsTool("abort --partition 0 --start-offset 4 --topic " + name));
    assertEquals(List.of("committed", "later"), Kcat.read(brokers, name, ""));
  }

  /** This tool never closes its admin client, so it needs a process of its own. */
  private static String runTransactionsTool(String arguments) throws Exception {
    String command = "kafka-transactions --bootstrap-server %s " + arguments;
    return String.join("\n", KafkaTools.start(command, brokers.bootstrap()).result());
  }

  private static void assertPrints(String pattern, String printed) {
    assertTrue(Pattern.compile(pattern).matcher(printed).find(), printed);
  }

  @Test
  void the_command_line_runs_kafkas_tools() throws Exception {
    brokers.createTopic("listed", 1);
    assertTrue(
        Program.start(
                "env TIDEMARK_KAFKA=%s ../../bin/tidemark kafka-topics --list", brokers.bootstrap())
            .result()
            .contains("listed"));
  }

  @Test
  void
      native_java_and_kcat_consumers_share_a_group_and_read_every_record_once_after_kcat_is_killed()
          throws Exception {
    brokers.createTopic("shared", 6);
    Queue<String> natively = new ConcurrentLinkedQueue<>();
    Consumer.committableSource(reading().withGroupId("shared"), Subscriptions.topics("shared"))
        .map(
            message -> {
              natively.add(message.record().value());
              return message.committableOffset();
            })
        .runWith(Committer.sink(CommitterSettings.create(brokers.client())), brokers.system());
    try (Program kcat =
            Program.start(
                "kcat -b %s -u -q -X auto.offset.reset=earliest -X heartbeat.interval.ms=500 -X session.timeout.ms=%s -G shared shared",
                brokers.bootstrap(), SESSION_MS);
        Program java =
            KafkaTools.start(
                "kafka-console-consumer --bootstrap-server %s --topic shared --group shared --from-beginning --command-property heartbeat.interval.ms=500",
                brokers.bootstrap())) {
      Callable<List<String>> all =
          () ->
              Numbers.sorted(
                  Stream.of(natively, kcat.lines(), java.lines())
                      .flatMap(Collection::stream)
                      .toList());
      Polling.until(
          "three members",
          () -> brokers.group("shared"),
          it -> it.members().size() == 3 && it.state() == GroupState.STABLE);
      writeNatively("shared", Numbers.from(1, 300), Compression.NONE);
      Polling.until(
          "their commits",
          () -> brokers.group("shared"),
          it -> it.partitions().size() == 6 && it.lag() == 0);
      assertFalse(natively.isEmpty() || kcat.lines().isEmpty() || java.lines().isEmpty());

      kcat.kill();
      long killedAt = System.nanoTime();
      writeNatively("shared", Numbers.from(301, 600), Compression.NONE);

      assertEquals(
          Numbers.from(1, 600), Polling.until("the takeover", all, it -> it.size() >= 600));
      long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - killedAt);
      System.out.printf(
          "All records read %s ms after the kill; the session has %s ms%n", tookMs, SESSION_MS);
      assertThat(tookMs)
          .as("another timeout than the member's own was applied")
          .isLessThan(4 * SESSION_MS);
    }
  }
}
