package io.tidemark.chaos.damage;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.Done;
import akka.stream.javadsl.Sink;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.workload.AckedRecordTracker;
import io.tidemark.bench.workload.LoadOptions;
import io.tidemark.bench.workload.RecordWriter;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.TopicDescription;
import io.tidemark.internal.cli.local.ReplicaContentComparison;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code chaos damage}, which checks that nodes repair corrupted log files without
 * clients noticing. While a producer and consumers run, it repeatedly flips a bit in a random
 * replica's files, and measures how long the node takes to replace that log.
 */
@Command(
    name = "damage",
    description = {
      "Writes at a fixed rate while consumers read. Every --every seconds it flips one bit in a file of a"
          + " random node, reads that partition from its start, and waits until the node has"
          + " replaced the damaged log. At the end everything is read back.",
      "It fails when a writer or a reader gets an error, when an acknowledged record is missing, and"
          + " when the replicas differ at the end. The nodes' scrub-interval is 4 s."
    })
public final class DamageRepairCommand implements Callable<Integer> {
  private static final String TOPIC = "damage";
  private static final int MAX_RATE = 100_000;
  private static final int MAX_SECONDS = 24 * 3600;
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  @Mixin private ClusterOptions cluster;

  /**
   * The producer's options. Records are small by default, because the nodes verify all their files
   * every few seconds.
   */
  @Mixin private LoadOptions load = new LoadOptions(4, 100);

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "How long files are damaged (default: ${DEFAULT-VALUE}).")
  private int seconds = 300;

  @Option(
      names = "--every",
      paramLabel = "S",
      description =
          "Seconds between two bit flips. Each flip also waits for the previous repair"
              + " (default: ${DEFAULT-VALUE}).")
  private int intervalSeconds = 10;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Records a second, to all partitions together (default: ${DEFAULT-VALUE}).")
  private int rate = 1_000;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Seed for the choice of nodes, files and bits (default: a new one).")
  private long seed = new Random().nextInt(Integer.MAX_VALUE);

  private final Random random = new Random();

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    cluster.require("--seconds", seconds, 1, MAX_SECONDS);
    cluster.require("--every", intervalSeconds, 1, MAX_SECONDS);
    cluster.require("--rate", rate, 1, MAX_RATE);
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("seconds", seconds);
    parameters.put("every", intervalSeconds);
    parameters.put("rate", rate);
    parameters.put("seed", seed);
    random.setSeed(seed);
    load.addTo(parameters);
    cluster.addTo(parameters);
    List<String> settings = List.of("-Dtidemark.storage.scrub-interval=4s");
    return BenchmarkRunner.execute(cluster, parameters, settings, this::measure);
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    TopicDescription topic = bench.createTopic(TOPIC, load.partitions());
    AckedRecordTracker ackedRecords = new AckedRecordTracker(load.partitions(), System.nanoTime());
    List<CompletionStage<Done>> readers = startReaders(bench);
    RecordWriter writer =
        RecordWriter.atRate(bench, load, TOPIC, ackedRecords, rate, RecordWriter.Key.NUMBER);
    double[] repairTimesMs = corruptRepeatedly(bench, topic);
    await(writer.stop());
    RunResults results =
        new RunResults()
            .add("damaged", "damaged files", repairTimesMs.length, 0)
            .add(
                "repairP50Ms",
                "until repaired, p50, ms",
                MeasurementWindow.median(repairTimesMs),
                0)
            .add(
                "repairMaxMs",
                "until repaired, max, ms",
                repairTimesMs[repairTimesMs.length - 1],
                0)
            .add("acknowledged", "acknowledged", ackedRecords.acknowledged(), 0)
            .faultIf(
                readers.stream().anyMatch(it -> it.toCompletableFuture().isDone()),
                "a concurrent reader got an error")
            .faultIf(!areReplicasIdentical(bench), "the replicas differ");
    MeasurementWindow.addLatencies(results, "", "", ackedRecords.takeLatencies());
    ackedRecords.readBack(bench, TOPIC).addTo(results, load.acks(), ackedRecords);
    return results;
  }

  private List<CompletionStage<Done>> startReaders(BenchCluster bench) throws Exception {
    List<CompletionStage<Done>> readers = new ArrayList<>();
    for (int partition = 0; partition < load.partitions(); partition++) {
      PartitionReader reader = await(bench.client().reader(TOPIC, partition));
      readers.add(reader.source(0).runWith(Sink.ignore(), bench.processes().system()));
    }
    return readers;
  }

  /**
   * Corrupts one file after another until the time is up, and returns the duration of each repair
   * in milliseconds, in ascending order.
   */
  private double[] corruptRepeatedly(BenchCluster bench, TopicDescription topic) throws Exception {
    List<Double> repairTimesMs = new ArrayList<>();
    long startNanos = System.nanoTime();
    long endNanos = startNanos + TimeUnit.SECONDS.toNanos(seconds);
    for (long nextCorruptionNanos = startNanos; nextCorruptionNanos < endNanos; ) {
      nextCorruptionNanos =
          Math.max(
              nextCorruptionNanos + TimeUnit.SECONDS.toNanos(intervalSeconds), System.nanoTime());
      bench.pauseUntil(nextCorruptionNanos);
      double millis = corruptAndAwaitRepair(bench, topic) / 1e6;
      repairTimesMs.add(millis);
    }
    return repairTimesMs.stream().mapToDouble(Double::doubleValue).sorted().toArray();
  }

  /**
   * Flips a bit on a random node, and returns the nanoseconds until the log was repaired and all
   * replicas were in sync again.
   */
  private long corruptAndAwaitRepair(BenchCluster bench, TopicDescription topic) throws Exception {
    int node = 1 + random.nextInt(bench.nodes().count());
    long corruptedAtNanos = System.nanoTime();
    FlippedBit damage =
        FlippedBit.flipRandomBit(
            bench.nodes().dataDirectoryOf(node), topic.topicId().toString(), random);
    bench.progress().printMessage("damaged " + damage.file() + " at position " + damage.position());
    for (int partition = 0; partition < load.partitions(); partition++) {
      readFromStart(bench, partition);
    }
    while (!damage.isRepaired(bench.nodes().dataDirectoryOf(node))) {
      if (System.nanoTime() - corruptedAtNanos > TIMEOUT_NANOS) {
        throw new IllegalStateException(
            "node %s has not repaired %s within %s s"
                .formatted(node, damage.file(), TimeUnit.NANOSECONDS.toSeconds(TIMEOUT_NANOS)));
      }
      bench.pauseUntil(System.nanoTime() + POLL_INTERVAL_NANOS);
    }
    bench.processes().awaitInSync("replicas in sync", TOPIC);
    return System.nanoTime() - corruptedAtNanos;
  }

  private static void readFromStart(BenchCluster bench, int partition) throws Exception {
    PartitionReader reader = await(bench.client().reader(TOPIC, partition));
    long endOffset = await(reader.latest());
    await(reader.source(0).take(endOffset).runWith(Sink.ignore(), bench.processes().system()));
    reader.stop();
  }

  private boolean areReplicasIdentical(BenchCluster bench) throws Exception {
    TopicDescription topic = bench.processes().awaitInSync("replicas in sync", TOPIC);
    for (int partition = 0; partition < load.partitions(); partition++) {
      PartitionReader reader = await(bench.client().reader(TOPIC, partition));
      long endOffset = await(reader.latest());
      reader.stop();
      if (!ReplicaContentComparison.isIdentical(bench.client(), topic, partition, endOffset)) {
        return false;
      }
    }
    return true;
  }
}
