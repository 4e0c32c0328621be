package io.tidemark.interop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.Polling;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
@Tag("kafka-tools")
class LeaderKillTest {
  private static final int PARTITIONS = 3;

  private record Written(int partition, long offset, int value) {}

  private static List<Written> parse(List<String> lines, String value) throws IOException {
    ObjectMapper json = new ObjectMapper();
    List<Written> all = new ArrayList<>();
    for (String line : lines) {
      var it = json.readTree(line);
      if (it.has("offset")) {
        all.add(
            new Written(
                it.get("partition").asInt(), it.get("offset").asLong(), it.get(value).asInt()));
      }
    }
    return all;
  }

  private static void awaitMore(Program producer, int partition) throws Exception {
    String field = "\"partition\":" + partition;
    Callable<Long> count = () -> producer.lines().stream().filter(it -> it.contains(field)).count();
    long before = count.call();
    Polling.until("acknowledgements", count, it -> it > before + 200);
  }

  @Test
  void
      a_kafka_producers_acknowledged_records_are_stored_once_and_in_order_while_leaders_are_killed()
          throws Exception {
    try (ForkedCluster brokers = KafkaTools.startTidemark()) {
      brokers.createTopic("verified", PARTITIONS);
      List<Written> acknowledged = writeWhileLeadersDie(brokers);
      List<Written> read = parse(Kcat.read(brokers, "verified", "-J"), "payload");

      assertTrue(new HashSet<>(read).containsAll(acknowledged), "acknowledged records are lost");
      assertEquals(read.size(), read.stream().map(Written::value).distinct().count());
      Map<Integer, Integer> last = new HashMap<>();
      for (Written it : read) {
        assertThat(Objects.requireNonNullElse(last.put(it.partition(), it.value()), -1))
            .as(it::toString)
            .isLessThan(it.value());
      }
      System.out.printf("%s records acknowledged, %s read%n", acknowledged.size(), read.size());
    }
  }

  private static List<Written> writeWhileLeadersDie(ForkedCluster brokers) throws Exception {
    // By itself the tool never retries, and so could not write a record twice.
    try (Program producer =
        KafkaTools.start(
            "kafka-verifiable-producer --bootstrap-server %s --topic verified --acks -1 --throughput 500 --repeating-keys 100 --command-config %s",
            brokers.bootstrap(), Program.file("retries=1000000\nlinger.ms=50"))) {
      awaitMore(producer, 0);
      for (int partition = 0; partition < PARTITIONS; partition++) {
        int killed = brokers.killLeader("verified", partition);
        awaitMore(producer, partition);
        if (partition < PARTITIONS - 1) {
          brokers.nodes().start(killed);
        }
      }
      return parse(producer.stop(), "value");
    }
  }
}
