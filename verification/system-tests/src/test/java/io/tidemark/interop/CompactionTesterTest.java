package io.tidemark.interop;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.processes.Brokers;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.Polling;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Kafka's LogCompactionTester writes, sleeps, reads, and compares the last value of each key. The
 * test suspends it between these steps, so that no step depends on the machine's speed.
 */
@Tag("long")
@Tag("kafka-tools")
class CompactionTesterTest {
  private static final int RECORDS = 100_000;
  private static final int KEYS = 5_000;
  private static final Pattern CONSUMED = Pattern.compile("(\\d+) rows of data consumed");

  private final List<Program> testers = new ArrayList<>();

  @Test
  void
      compaction_keeps_each_keys_last_value_with_every_compression_codec_while_each_node_is_killed_once()
          throws Exception {
    try (ForkedCluster brokers = KafkaTools.startTidemark()) {
      for (Compression codec : Compression.values()) {
        testers.add(
            KafkaTools.start(
                "org.apache.kafka.tools.LogCompactionTester --bootstrap-server %s --messages %s --duplicates %s --percent-deletes 10 --compression-type %s --sleep 5",
                brokers.bootstrap(),
                RECORDS,
                RECORDS / KEYS,
                codec.name().toLowerCase(Locale.ROOT)));
      }
      List<String> topics =
          suspendAt("Producing").stream().map(it -> it.replaceFirst(".* ", "")).toList();
      replicate(brokers, topics);

      resume();
      brokers.nodes().kill(1);
      suspendAt("Sleeping");
      restart(brokers, 1, topics);

      topics.forEach(brokers.client().admin()::compact);
      brokers.nodes().kill(2);
      for (String topic : topics) {
        brokers.compact(topic);
      }
      restart(brokers, 2, topics);
      for (String topic : topics) {
        brokers.compact(topic);
      }

      brokers.nodes().kill(3);
      resume();
      for (Program tester : testers) {
        assertVerifiedAfterCompaction(String.join("\n", tester.result()));
      }
    } finally {
      testers.forEach(Program::kill);
    }
  }

  /** The tester creates its topic with one replica. */
  private static void replicate(ForkedCluster brokers, List<String> topics) throws Exception {
    List<Integer> replicas = new ArrayList<>(Brokers.IDS);
    for (String topic : topics) {
      Collections.rotate(replicas, 1);
      await(brokers.client().admin().reassignPartition(topic, 0, List.copyOf(replicas)));
    }
    for (String topic : topics) {
      Polling.until(
          "three replicas of " + topic,
          () -> await(brokers.client().describeTopic(topic)).partitions().get(0).isr(),
          isr -> isr.size() == Brokers.IDS.size());
    }
  }

  private static void restart(ForkedCluster brokers, int node, List<String> topics)
      throws Exception {
    brokers.nodes().start(node);
    brokers.awaitNodes();
    for (String topic : topics) {
      brokers.awaitInSync(topic);
    }
  }

  /** Suspends each tester when it prints a line with this start, and returns these lines. */
  private List<String> suspendAt(String start) {
    Map<Program, String> found = new LinkedHashMap<>();
    Polling.await(start, Polling.TIMEOUT)
        .until(
            () -> {
              for (Program tester : testers) {
                for (String line : tester.lines()) {
                  if (line.startsWith(start) && found.put(tester, line) == null) {
                    signal(tester, "STOP");
                  }
                }
              }
              return found.size() == testers.size();
            });
    return List.copyOf(found.values());
  }

  private void resume() throws Exception {
    for (Program tester : testers) {
      signal(tester, "CONT");
    }
  }

  private static void signal(Program tester, String name) throws Exception {
    Program.start("kill -%s %s", name, tester.process().pid()).result();
  }

  private static void assertVerifiedAfterCompaction(String printed) {
    assertTrue(printed.contains("Data verification is completed"), printed);
    Matcher consumed = CONSUMED.matcher(printed);
    assertThat(consumed.find()).as(printed).isTrue();
    assertThat(Integer.parseInt(consumed.group(1))).as(printed).isLessThanOrEqualTo(KEYS);
  }
}
