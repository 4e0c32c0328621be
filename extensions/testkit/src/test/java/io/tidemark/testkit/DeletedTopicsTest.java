package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.management.ObjectName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code -Dtidemark.deleted-topics=1000} runs the long form. */
@Tag("long")
class DeletedTopicsTest {
  private static final int TOPICS = Integer.getInteger("tidemark.deleted-topics", 40);
  private static final int AT_ONCE = 20;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Each partition has one object of these classes. */
  private static final Set<String> PER_PARTITION =
      Set.of(
          "SegmentLog",
          "PartitionReplica",
          "PartitionLog",
          "ReplicaCore",
          "LogFailureTracker$LogStatus");

  /** The metadata log and its list of deleted topics grow up to their limits. */
  private static final int BYTES_PER_TOPIC = 2_500;

  @RegisterExtension private static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void deleted_topics_leak_no_heap_or_files_and_their_logs_are_not_opened_at_the_next_start()
      throws Exception {
    TIDEMARK.createTopic("stays", 1);
    write("stays");
    Path directory = LogCorruption.directoryOf(TIDEMARK, 1);
    List<Path> folders = foldersIn(directory);
    Map<String, Long> objects = objects();
    createAndDelete(0);
    awaitOnly(folders, directory);
    long startBefore = restart();
    // The first half fills the bounded caches of Akka and of the JVM.
    for (int first = AT_ONCE; first < AT_ONCE + TOPICS; first += AT_ONCE) {
      createAndDelete(first);
    }
    awaitOnly(folders, directory);
    long heapBefore = heap();

    for (int first = AT_ONCE + TOPICS; first < AT_ONCE + 2 * TOPICS; first += AT_ONCE) {
      createAndDelete(first);
    }

    awaitOnly(folders, directory);
    await().atMost(TIMEOUT).until(() -> fewerThan(objects));
    long grown = heap() - heapBefore;
    assertEquals(List.of(), OpenHandles.ofDeletedFilesIn(directory));
    assertEquals(2, Files.readAllLines(directory.resolve("journal/.manifest")).size());
    long startAfter = restart();
    System.out.printf(
        Locale.ROOT,
        "%d topics: heap %+d bytes; start %d ms before, %d ms after%n",
        TOPICS,
        grown,
        startBefore,
        startAfter);
    assertThat(grown)
        .as("heap grew by " + grown)
        .isLessThan((1 << 20) + (long) TOPICS * BYTES_PER_TOPIC);
    assertEquals(
        2, LocalStorage.get(TIDEMARK.node(1)).metrics().recoveries(), "logs opened at the start");
  }

  private static void createAndDelete(int first) {
    List<String> names = IntStream.range(first, first + AT_ONCE).mapToObj(i -> "t" + i).toList();
    names.stream()
        .map(name -> TIDEMARK.client().createTopic(name, 1, 1, Map.of()))
        .toList()
        .forEach(InProcessNodes::await);
    write(names.toArray(String[]::new));
    names.stream()
        .map(TIDEMARK.client().admin()::deleteTopic)
        .toList()
        .forEach(InProcessNodes::await);
  }

  private static void write(String... topics) {
    Producer<String, String> producer =
        Producer.create(
            ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string()));
    Stream.of(topics)
        .map(topic -> producer.send(new ProducerRecord<>(topic, 0, null, "record")))
        .toList()
        .forEach(InProcessNodes::await);
    InProcessNodes.await(producer.close());
  }

  /** Returns the milliseconds from the start to the first acknowledgement. */
  private static long restart() {
    TIDEMARK.stop(1);
    long began = System.nanoTime();
    TIDEMARK.restart(1);
    write("stays");
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
  }

  private static void awaitOnly(List<Path> folders, Path directory) {
    await().atMost(TIMEOUT).untilAsserted(() -> assertEquals(folders, foldersIn(directory)));
  }

  /** The folders of partitions, and those that wait for their deletion. */
  private static List<Path> foldersIn(Path directory) throws IOException {
    List<Path> found = new ArrayList<>();
    for (String parent : List.of("", "journal", "snapshots")) {
      found.addAll(DurableFiles.list(directory.resolve(parent)));
    }
    String stays =
        InProcessNodes.await(TIDEMARK.client().describeTopic("stays")).topicId().toString();
    found.removeIf(it -> it.toString().contains(stays) || it.toString().contains("/00000000-"));
    found.removeIf(it -> !it.getFileName().toString().matches("[0-9a-f]{8}-.*"));
    return found;
  }

  /** A node that has stopped may still be reachable, with the objects of its one partition. */
  private static boolean fewerThan(Map<String, Long> before) throws Exception {
    return objects().entrySet().stream()
        .allMatch(it -> it.getValue() <= before.get(it.getKey()) + 4);
  }

  private static Map<String, Long> objects() throws Exception {
    Map<String, Long> counts = new HashMap<>();
    for (String line : histogram()) {
      String[] columns = line.trim().split(" +");
      String name = columns.length > 3 ? columns[3].replaceAll("^io.tidemark.*\\.", "") : "";
      if (PER_PARTITION.contains(name)) {
        counts.put(name, Long.parseLong(columns[1]));
      }
    }
    assertEquals(PER_PARTITION, counts.keySet());
    return counts;
  }

  private static long heap() throws Exception {
    List<String> lines = histogram();
    return Long.parseLong(lines.get(lines.size() - 1).trim().split(" +")[2]);
  }

  /** The live objects by class, after a full collection. The last line has the total. */
  private static List<String> histogram() throws Exception {
    Object text =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "gcClassHistogram",
                new Object[] {new String[0]},
                new String[] {String[].class.getName()});
    return text.toString().lines().toList();
  }
}
