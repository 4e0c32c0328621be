package io.tidemark.interop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.jvm.ProjectTree;
import io.tidemark.processes.Brokers;
import io.tidemark.processes.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Runs the commands of {@code tools.txt} against Kafka and Tidemark, and compares their output. */
@Tag("long")
@Tag("kafka-tools")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ToolsTest {
  private static final Pattern STEP = Pattern.compile("(\\S+) (.*?)(?: < (\\S+))? (=>|~>) (.*)");
  private static final Pattern JSON = Pattern.compile("\\{\\S+}");
  private static final Pattern SET = Pattern.compile("(?<=Isr: |Configs: )\\S+");

  private static Brokers kafka;
  private static Brokers tidemark;

  @BeforeAll
  static void start() throws Exception {
    kafka = new KafkaBrokers(Program.SMALL);
    tidemark = KafkaTools.startTidemark("-Dtidemark.controller.leader-balance-interval=1h");
  }

  @AfterAll
  static void stop() throws IOException {
    kafka.close();
    tidemark.close();
  }

  @Test
  @Order(1)
  void kafka_tools_print_the_same_output_for_tidemark_and_kafka() throws Exception {
    for (String line : Files.readAllLines(Path.of("src/test/resources/tools.txt"))) {
      if (line.startsWith("kafka-")) {
        compare(line);
      }
    }
  }

  /** It runs last, because it leaves different topics in the two clusters. */
  @Test
  @Order(2)
  void mirror_maker_moves_a_topic_and_a_group_as_the_documentation_says() throws Exception {
    String from = " --bootstrap-server " + kafka.bootstrap();
    String to = " --bootstrap-server " + tidemark.bootstrap();
    KafkaTools.run(
        "kafka-topics --create --topic payments --config flush.ms=1000 --config retention.ms=9999999999999"
            + from);
    Kcat.write(kafka, "payments", Numbers.from(1, 100), "-X enable.idempotence=true");
    KafkaTools.run(
        "kafka-delete-records --offset-json-file %s" + from,
        Program.file(
            "{\"version\":1,\"partitions\":[{\"topic\":\"payments\",\"partition\":0,\"offset\":10}]}"));
    assertEquals(Numbers.from(11, 100), consume(90, from));

    var command =
        Program.words("org.apache.kafka.connect.mirror.MirrorMaker %s", documentedSettings());
    try (Program mirror = Program.java(Program.SMALL, KafkaTools.classPath(), command)) {
      Polling.until(
          "the translated offset",
          () ->
              mirror.lines()
                  + KafkaTools.run("kafka-consumer-groups --describe --group ledger" + to),
          Pattern.compile("payments +0 +90 +90 +0 ").asPredicate());
    }

    String topic = KafkaTools.run("kafka-topics --describe --topic payments" + to);
    assertTrue(
        topic.contains("flush.ms=1000") && topic.contains("retention.ms=9999999999999"), topic);
    Kcat.write(tidemark, "payments", Numbers.from(101, 105), "-X enable.idempotence=true");
    assertEquals(Numbers.from(11, 105), Kcat.read(tidemark, "payments", ""));
    assertEquals(Numbers.from(101, 105), consume(5, to));
  }

  private static List<String> consume(int count, String address) throws Exception {
    String command =
        "kafka-console-consumer --topic payments --group ledger --from-beginning --max-messages %s";
    return KafkaTools.start(command + address, count).result();
  }

  private static Path documentedSettings() throws IOException {
    String page = ProjectTree.read("docs/kafka.md");
    String settings = page.split("```properties\n")[1].split("```")[0];
    return Program.file(
        settings
            .replace("kafka-1:9092", kafka.bootstrap())
            .replace("node-1:9092", tidemark.bootstrap()));
  }

  private static void compare(String line) throws Exception {
    Matcher json = JSON.matcher(line);
    Matcher step =
        STEP.matcher(
            json.find() ? line.replace(json.group(), Program.file(json.group()).toString()) : line);
    assertTrue(step.matches(), line);
    Predicate<String> isExpected = Pattern.compile(step.group(5), Pattern.DOTALL).asPredicate();
    Callable<List<String>> both = () -> List.of(run(step, kafka), run(step, tidemark));
    List<String> printed =
        step.group(4).equals("=>")
            ? both.call()
            : Polling.until(
                line, both, it -> it.get(0).equals(it.get(1)) && isExpected.test(it.get(0)));
    System.out.printf("$ %s%n%s%n", line, printed.get(1));
    assertEquals(printed.get(0), printed.get(1), line);
    assertTrue(isExpected.test(printed.get(0)), () -> line + " printed " + printed);
  }

  private static String run(Matcher step, Brokers brokers) throws Exception {
    String input = Objects.requireNonNullElse(step.group(3), "").replace(',', '\n');
    String printed =
        KafkaTools.runWithInput(
            input,
            "%s --bootstrap-server %s %s",
            step.group(1),
            brokers.bootstrap(),
            step.group(2));
    return comparable(
        step.group(1).equals("kafka-metadata-quorum")
            ? printed.replaceAll("[\\w-]{22,36}|-?\\d+", "N")
            : printed);
  }

  /**
   * Removes what also differs between two Kafka clusters, the brokers' names for defaults, and the
   * default that Kafka sets by itself.
   */
  private static String comparable(String printed) {
    return SET.matcher(printed)
        .replaceAll(it -> String.join(",", new TreeSet<>(List.of(it.group().split(",")))))
        .replaceAll("TopicId: \\S+", "TopicId: ID")
        .replaceAll("127\\.0\\.0\\.1:\\d+ +\\(\\d\\)", "COORDINATOR")
        .replaceAll("\"log_dirs\":\\[[^]]*]", "DIRECTORIES")
        .replaceAll("\n.*=\\{DYNAMIC_DEFAULT_BROKER_CONFIG:min.insync.replicas=1}", "")
        .replaceAll(", \\w*(DEFAULT|BROKER)_CONFIG:[^,}]*", "")
        .replaceAll("[ \\t]+", " ")
        .strip();
  }
}
