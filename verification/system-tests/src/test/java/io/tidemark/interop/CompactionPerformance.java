package io.tidemark.interop;

import io.tidemark.processes.Brokers;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.ForkedJava;
import io.tidemark.processes.Polling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;

/** One broker of Kafka and one node of Tidemark compact 1 GiB in turns. It needs Linux. */
public final class CompactionPerformance {
  private record Load(int records, int keys, int valueBytes) {}

  /** What the process of broker 1 has used. Reads and writes include those of the page cache. */
  private record Usage(double cpuSeconds, long read, long written, long nanoTime) {
    static Usage of(Brokers brokers) throws IOException {
      Process process = brokers.process(1);
      List<String> io = Files.readAllLines(Path.of("/proc/" + process.pid() + "/io"));
      return new Usage(
          process.info().totalCpuDuration().orElseThrow().toNanos() / 1e9,
          Long.parseLong(io.get(0).split(" ")[1]),
          Long.parseLong(io.get(1).split(" ")[1]),
          System.nanoTime());
    }
  }

  private static final Load OVERWRITES =
      new Load(/* records= */ 8_800_000, /* keys= */ 1_000_000, /* valueBytes= */ 100);
  private static final Load ALL_DIFFERENT =
      new Load(/* records= */ 8_800_000, /* keys= */ 8_800_000, /* valueBytes= */ 100);
  private static final Load MANY_KEYS =
      new Load(/* records= */ 30_000_000, /* keys= */ 20_000_000, /* valueBytes= */ 14);

  private static int topics;

  private CompactionPerformance() {}

  /**
   * Takes the number of rounds with a million keys. With 0, Tidemark alone runs the other loads.
   */
  public static void main(String[] args) throws Exception {
    int rounds = Integer.parseInt(args[0]);
    // The small heap shows that the memory does not grow with the keys.
    String heap = rounds > 0 ? "512m" : "128m";
    List<String> options = List.of("-Xms" + heap, "-Xmx" + heap, "-Dtidemark.replication.flush=os");
    KafkaTools.classPath();
    try (ForkedCluster tidemark =
        new ForkedCluster(ForkedJava.fullSpeed(), options).withKafkaPorts().start()) {

      if (rounds > 0) {
        try (KafkaBrokers kafka = new KafkaBrokers(List.of("-Xms512m", "-Xmx512m"))) {
          for (int round = 1; round <= rounds; round++) {
            compact(kafka, OVERWRITES);
            compact(tidemark, OVERWRITES);
          }
        }
      } else {
        compact(tidemark, ALL_DIFFERENT);
        compact(tidemark, MANY_KEYS);
      }
    }
  }

  private static void compact(ForkedCluster tidemark, Load load) throws Exception {
    // With this ratio, the node starts no pass by itself after one over the first megabyte.
    String topic =
        fill(
            tidemark, load, "--config cleanup.policy=compact --config min.cleanable.dirty.ratio=1");
    var admin = tidemark.client().admin();
    measure(
        "Tidemark",
        tidemark,
        load,
        () -> {
          var result = admin.compact(topic).toCompletableFuture().get();
          if (!result.skipped().isEmpty()) {
            throw new IllegalStateException("the pass did not end: " + result.skipped());
          }
          return result;
        });
  }

  private static void compact(KafkaBrokers kafka, Load load) throws Exception {
    String topic = fill(kafka, load, "--config file.delete.delay.ms=0");
    // Kafka cleans only segments that it has closed, and a further record closes the last one.
    configure(kafka, topic, "segment.ms=1");
    write(kafka, topic, new Load(/* records= */ 1, /* keys= */ 1, /* valueBytes= */ 1));
    Path checkpoint = kafka.dataOf(1).resolve("cleaner-offset-checkpoint");
    String done = topic + " 0 " + load.records();
    measure(
        "Kafka",
        kafka,
        load,
        () -> {
          configure(kafka, topic, "cleanup.policy=compact");
          return Polling.until(done, () -> Files.readString(checkpoint), it -> it.contains(done));
        });
  }

  private static String fill(Brokers brokers, Load load, String configs) throws Exception {
    String topic = "keys-" + ++topics;
    KafkaTools.run(
        "kafka-topics --bootstrap-server %s --topic %s --create --replica-assignment 1 %s",
        brokers.bootstrap(), topic, configs);
    write(brokers, topic, load);
    Program.start("sync").result();
    return topic;
  }

  private static void write(Brokers brokers, String topic, Load load) throws Exception {
    List<String> command =
        Program.words(
            "kafka/programs/FillKeys.java %s %s %s %s %s",
            brokers.bootstrap(), topic, load.records(), load.keys(), load.valueBytes());
    Program.java(List.of("-Xmx512m", "-XX:+UseSerialGC"), KafkaTools.classPath(), command).result();
  }

  private static void configure(Brokers brokers, String topic, String setting) throws Exception {
    KafkaTools.run(
        "kafka-configs --bootstrap-server %s --topic %s --alter --add-config %s",
        brokers.bootstrap(), topic, setting);
  }

  /** Deletes the topic afterwards. */
  private static void measure(String name, Brokers brokers, Load load, Callable<?> pass)
      throws Exception {
    Usage before = Usage.of(brokers);
    pass.call();
    Usage after = Usage.of(brokers);
    System.out.printf(
        Locale.ROOT,
        "%-8s %,10d keys: processor %.1f s, read %,.0f MB, written %,.1f MB, took %.1f s%n",
        name,
        load.keys(),
        after.cpuSeconds() - before.cpuSeconds(),
        (after.read() - before.read()) / 1e6,
        (after.written() - before.written()) / 1e6,
        (after.nanoTime() - before.nanoTime()) / 1e9);
    KafkaTools.run(
        "kafka-topics --bootstrap-server %s --delete --topic keys-%s", brokers.bootstrap(), topics);
  }
}
