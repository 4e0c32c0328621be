package io.tidemark.interop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the commands of {@code tools.txt} against Kafka and Tidemark, and compares their output. */
@Tag("long")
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
  void kafka_tools_print_the_same_output_for_tidemark_and_kafka() throws Exception {
    for (String line : Files.readAllLines(Path.of("src/test/resources/tools.txt"))) {
      if (line.startsWith("kafka-")) {
        compare(line);
      }
    }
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

  /** Removes what also differs between two Kafka clusters, and the brokers' names for defaults. */
  private static String comparable(String printed) {
    return SET.matcher(printed)
        .replaceAll(it -> String.join(",", new TreeSet<>(List.of(it.group().split(",")))))
        .replaceAll("TopicId: \\S+", "TopicId: ID")
        .replaceAll("127\\.0\\.0\\.1:\\d+ +\\(\\d\\)", "COORDINATOR")
        .replaceAll("\"log_dirs\":\\[[^]]*]", "DIRECTORIES")
        .replaceAll(", \\w*(DEFAULT|BROKER)_CONFIG:[^,}]*", "")
        .replaceAll("[ \\t]+", " ")
        .strip();
  }
}
