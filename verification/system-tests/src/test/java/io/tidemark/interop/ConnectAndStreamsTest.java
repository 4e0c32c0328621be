package io.tidemark.interop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.common.GroupState;
import io.tidemark.internal.cli.local.BlockingRequests;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.Polling;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two Connect workers copy a file through a topic, and Streams counts its words. */
@Tag("long")
@Tag("kafka-streams")
class ConnectAndStreamsTest {

  /** Both have the same hash code, and so the same coordinator. */
  private static final String CONNECT = "group-Aa";

  private static final String STREAMS = "group-BB";

  private List<Integer> restPorts;
  private final Set<String> written = new HashSet<>();
  private ForkedCluster brokers;
  private Path source;
  private Path sink;

  @BeforeEach
  void start() throws Exception {
    brokers = KafkaTools.startTidemark();
    brokers.createTopic("lines", 3);
    brokers.createTopic("counts", 1);
    restPorts = FreePorts.find(2);
    source = Program.file("");
    sink = Program.file("");
  }

  @AfterEach
  void stop() throws IOException {
    brokers.close();
  }

  @Test
  void
      kafka_connect_and_streams_survive_a_group_coordinator_crash_and_restart_from_compacted_topics()
          throws Exception {
    try (Program one = worker(restPorts.get(0));
        Program two = worker(restPorts.get(1));
        Program streams = wordCount()) {
      awaitMembers(CONNECT, 2);
      awaitMembers(STREAMS, 2);
      addConnector("FileStreamSource", "topic", source);
      addConnector("FileStreamSink", "topics", sink);
      passLines();

      brokers.killCoordinator(TopicName.GROUPS, CONNECT);
      passLines();

      one.stop();
      awaitMembers(CONNECT, 1);
      passLines();
      awaitMembers(STREAMS, 2);
      assertTrue(two.process().isAlive() && streams.process().isAlive());
      two.stop();
    }
    restartFromCompactedTopics();
  }

  /** Connectors, the source's position and the counts exist only in compacted topics now. */
  private void restartFromCompactedTopics() throws Exception {
    List<String> topics =
        BlockingRequests.await(brokers.client().admin().listTopics()).keySet().stream()
            .filter(it -> it.startsWith("connect-") || it.endsWith("-changelog"))
            .toList();
    assertEquals(4, topics.size(), topics::toString);
    for (String topic : topics) {
      brokers.compact(topic);
      List<String> keys = Kcat.read(brokers, topic, "-f %k\\n");
      assertEquals(Set.copyOf(keys).size(), keys.size(), topic + " still has replaced records");
    }
    int copied = Kcat.read(brokers, "lines", "").size();
    try (Program worker = worker(restPorts.get(0));
        Program streams = wordCount()) {
      passLines();
      assertEquals(copied + 100, Kcat.read(brokers, "lines", "").size());
      assertTrue(worker.process().isAlive() && streams.process().isAlive());
    }
  }

  /** It starts without local state. */
  private Program wordCount() throws Exception {
    return KafkaTools.start(
        "kafka/programs/WordCount.java lines counts application.id=%s bootstrap.servers=%s state.dir=%s num.stream.threads=2 session.timeout.ms=10000",
        STREAMS, brokers.bootstrap(), Program.directory("state"));
  }

  private void awaitMembers(String group, int count) throws InterruptedException {
    Polling.until(
        "members of " + group,
        () -> brokers.group(group),
        it -> it.members().size() == count && it.state() == GroupState.STABLE);
  }

  /** Both programs promise each record at least once. */
  private void passLines() throws Exception {
    List<String> lines =
        Numbers.from(written.size() + 1, written.size() + 100).stream()
            .map(it -> "tide " + it)
            .toList();
    written.addAll(lines);
    Files.write(source, lines, StandardOpenOption.APPEND);
    Polling.until("the sink's file", () -> Set.copyOf(Files.readAllLines(sink)), written::equals);
    Polling.until(
        "the counts",
        this::counts,
        it -> it.size() == written.size() + 1 && it.get("tide") >= written.size());
  }

  private Map<String, Integer> counts() throws Exception {
    return Kcat.read(brokers, "counts", "-K =").stream()
        .map(it -> it.split("="))
        .collect(
            Collectors.toMap(it -> it[0], it -> Integer.parseInt(it[1]), (older, newer) -> newer));
  }

  private Program worker(int restPort) throws Exception {
    String settings =
        """
        bootstrap.servers=%s
        group.id=%s
        listeners=http://127.0.0.1:%s
        key.converter=org.apache.kafka.connect.storage.StringConverter
        value.converter=org.apache.kafka.connect.storage.StringConverter
        config.storage.topic=connect-configs
        offset.storage.topic=connect-offsets
        offset.storage.partitions=3
        status.storage.topic=connect-status
        plugin.discovery=service_load
        scheduled.rebalance.max.delay.ms=0
        heartbeat.interval.ms=500
        """
            .formatted(brokers.bootstrap(), CONNECT, restPort);

    return Program.java(
        Program.SMALL,
        KafkaTools.classPath(),
        Program.words(
            "org.apache.kafka.connect.cli.ConnectDistributed %s", Program.file(settings)));
  }

  private void addConnector(String type, String topicSetting, Path file) throws Exception {
    String settings =
        new ObjectMapper()
            .writeValueAsString(
                Map.of("connector.class", type, topicSetting, "lines", "file", file.toString()));
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create(
                    "http://127.0.0.1:%s/connectors/%s/config".formatted(restPorts.get(0), type)))
            .header("Content-Type", "application/json")
            .timeout(Polling.TIMEOUT)
            .PUT(HttpRequest.BodyPublishers.ofString(settings))
            .build();
    HttpClient http = HttpClient.newHttpClient();
    Polling.until(
        type,
        () -> http.send(request, HttpResponse.BodyHandlers.discarding()),
        it -> it.statusCode() < 300);
  }
}
