package io.tidemark.chaos.attack;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.security.ClusterSecurity;
import io.tidemark.bench.workload.LoadOptions;
import io.tidemark.bench.workload.RecordCountCheck;
import io.tidemark.bench.workload.RecordWriter;
import io.tidemark.bench.workload.SendSchedule;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.Acks;
import io.tidemark.common.Acl;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code chaos attack}, which checks that a secured cluster keeps serving a legitimate
 * producer while an {@link Attacker} floods its ports and sends malformed requests. It reports the
 * producer's latency with and without the attack. It fails if records are lost, the attacker
 * bypasses authentication or ACLs, a node logs an error, or the controller changes.
 */
@Command(
    name = "attack",
    description = {
      "Writes at a fixed rate while a hostile client attacks the data, client, Kafka and management"
          + " ports of nodes with heaps of 256 MB; with TLS also Artery's. It needs --security secret or tls, and Linux.",
      "The attacker first floods the controller's node. Then it attacks during every other second, and the write latency is reported with and without the attack."
    })
public final class AttackCommand implements Callable<Integer> {
  private static final int RECORDS_PER_SECOND = 1_000;
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(8);
  @Mixin private DurationOptions duration;

  @Option(
      names = "--moves",
      paramLabel = "N",
      description = "Hostile connections and frames a second (default: ${DEFAULT-VALUE}).")
  private int movesPerSecond = 200;

  @Option(
      names = "--hoarders",
      paramLabel = "N",
      description = "Connections that leave 2 MiB unfinished (default: ${DEFAULT-VALUE}).")
  private int unfinishedFrames = 140;

  @Option(
      names = "--seed",
      description = "Seed for the attacker's random choices (default: a new one).")
  private long seed = System.nanoTime();

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    duration.check(cluster);
    cluster.require("--moves", movesPerSecond, 1, 100_000);
    cluster.require(
        cluster.security() != ClusterSecurity.Mode.NONE,
        "--security none allows everything to everybody; allowed: secret, tls");
    cluster.require(load.acks() == Acks.ALL, "--acks; allowed: all");
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("moves", movesPerSecond);
    parameters.put("seed", seed);
    duration.addTo(parameters);
    cluster.addTo(parameters);
    var nodeOptions =
        new BenchCluster.NodeOptions() {
          @Override
          public List<String> of(NodeProcesses nodes, int id) {
            return jvmOptionsOf(nodes, id);
          }

          @Override
          public void prepare(NodeProcesses nodes) {
            nodes.withHttp();
          }
        };
    return BenchmarkRunner.execute(cluster, parameters, nodeOptions, this::measure);
  }

  private List<String> jvmOptionsOf(NodeProcesses nodes, int id) {
    return List.of(
        "-Xms256m",
        "-Xmx256m",
        "-Dtidemark.kafka.port=" + nodes.kafkaPortOf(id),
        "-Dtidemark.kafka.users.0=unknown:" + UUID.randomUUID());
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    TopicDescription topic = bench.createTopic(TargetCluster.FORBIDDEN, load.partitions());
    TargetCluster target =
        new TargetCluster(
            bench.nodes(),
            bench.processes().system().address().protocol(),
            bench.security(),
            topic.topicId(),
            createSandbox(bench));
    List<String> earlierLines = readLogLines(bench);
    AckRecorder acks = new AckRecorder(load.partitions());
    RecordWriter writer =
        RecordWriter.atRate(
            bench, load, TargetCluster.FORBIDDEN, acks, RECORDS_PER_SECOND, RecordWriter.Key.NONE);
    RunResults results = new RunResults();
    try (Attacker attacker = new Attacker(target, seed)) {
      bench.progress().printMessage("flooding node " + topic.controllerId() + " with seed " + seed);
      attacker.flood(topic.controllerId(), unfinishedFrames);
      // A new client must be able to connect while the attacker holds its connections open.
      await(
          TidemarkClient.connect(
                  bench.processes().system(),
                  List.of(bench.nodes().clientAddresses().get(topic.controllerId() - 1)))
              .describeCluster());
      new ManagementPortAttack(bench.nodes().httpAddressOf(topic.controllerId())).run(results);
      bench.progress().printMessage("attacking all nodes");
      attack(bench, attacker, duration.warmup());
      compareLatencies(bench, attacker, acks, results);
      addLeakCounts(attacker, results);
    }
    await(writer.stop());
    RecordCountCheck.of(bench, TargetCluster.FORBIDDEN, acks).addTo(results, load.acks(), acks);
    List<String> lines = readLogLines(bench);
    lines.removeAll(earlierLines);
    List<String> errorLines =
        lines.stream()
            .filter(
                it ->
                    it.contains(" ERROR ")
                        || it.contains("Error in thread")
                        || it.contains("is the active controller"))
            .toList();
    return results
        .add(
            "warnings",
            "warnings of the nodes",
            lines.stream().filter(it -> it.contains(" WARN ")).count(),
            0)
        .faultIf(
            !errorLines.isEmpty(),
            "an error, or a new controller: " + errorLines.stream().limit(5).toList());
  }

  /**
   * Creates the topic that the attacker may use, with its ACLs and a few records, and returns the
   * topic's ID.
   */
  private static UUID createSandbox(BenchCluster bench) throws Exception {
    String guest = bench.security().principalOf(ClusterSecurity.GUEST);
    List<Acl> rules =
        List.of(
            Acl.allow(guest, Acl.Operation.READ, Acl.Resource.GROUP, TargetCluster.SANDBOX),
            Acl.allow(guest, Acl.Operation.READ, Acl.Resource.TOPIC, TargetCluster.SANDBOX),
            Acl.allow(guest, Acl.Operation.WRITE, Acl.Resource.TOPIC, TargetCluster.SANDBOX));
    await(bench.client().admin().acls().create(rules));
    UUID id =
        bench.createTopic(TargetCluster.SANDBOX, TargetCluster.FILLED_PARTITION + 1).topicId();
    Producer<ByteBuffer, ByteBuffer> producer =
        Producer.create(
            ProducerSettings.create(
                    bench.client(), Serializer.byteBuffer(), Serializer.byteBuffer())
                .withAcks(Acks.LEADER));
    for (int bytes : List.of(1, 900_000, 900_000)) {
      await(
          producer.send(
              new ProducerRecord<>(
                  TargetCluster.SANDBOX,
                  TargetCluster.FILLED_PARTITION,
                  null,
                  ByteBuffer.allocate(bytes))));
    }
    await(bench.client().admin().describeGroup(TargetCluster.SANDBOX));
    return id;
  }

  /** Performs all hostile actions scheduled for this many seconds, even if that takes longer. */
  private void attack(BenchCluster bench, Attacker attacker, int seconds) {
    long startNanos = System.nanoTime();
    for (long i = 0; i < (long) seconds * movesPerSecond; i++) {
      LockSupport.parkNanos(
          SendSchedule.intendedAt(startNanos, movesPerSecond, i) - System.nanoTime());
      attacker.performRandomMove();
    }
    bench.processes().checkNodes();
  }

  /**
   * Alternates between seconds with and without an attack, and reports the producer's latencies for
   * both.
   */
  private void compareLatencies(
      BenchCluster bench, Attacker attacker, AckRecorder acks, RunResults results)
      throws InterruptedException {
    Histogram baselineLatencies = new Histogram(3);
    Histogram attackLatencies = new Histogram(3);
    long attackNanos = 0;
    acks.takeLatencies();
    for (int second = 0; second < duration.seconds(); second++) {
      bench.pauseUntil(System.nanoTime() + SECOND);
      baselineLatencies.add(acks.takeLatencies());
      long startNanos = System.nanoTime();
      attack(bench, attacker, 1);
      attackNanos += System.nanoTime() - startNanos;
      attackLatencies.add(acks.takeLatencies());
    }
    MeasurementWindow.addLatencies(results, "calm", ", calm", baselineLatencies);
    MeasurementWindow.addLatencies(results, "attacked", ", attacked", attackLatencies);
    results.add(
        "movesPerSecond",
        "moves/s",
        (double) movesPerSecond * duration.seconds() * SECOND / attackNanos,
        0);
  }

  private static void addLeakCounts(Attacker attacker, RunResults results) {
    DataLeakCounter leaks = attacker.leaks();
    results
        .add("connections", "hostile connections", attacker.connectionCount(), 0)
        .add("answers", "hostile requests answered", leaks.responses(), 0)
        .add("allowedBatches", "allowed batches read", leaks.permittedBatches(), 0)
        .add("stolenBatches", "forbidden batches read", leaks.forbiddenBatches(), 0)
        .add("rejectedPayloads", "unreadable batches rejected", leaks.rejectedPayloads(), 0)
        .faultIf(leaks.storedPayloads() > 0, "a leader has stored an unreadable batch")
        .faultIf(leaks.forbiddenBatches() > 0, "the attacker has read forbidden records")
        .faultIf(
            leaks.acceptedForgeries() > 0,
            leaks.acceptedForgeries() + " forged greetings were accepted");
  }

  private static List<String> readLogLines(BenchCluster bench) throws IOException {
    List<String> lines = new ArrayList<>();
    for (int id : BenchCluster.IDS) {
      lines.addAll(Files.readAllLines(bench.nodes().logFileOf(id)));
    }
    return lines;
  }
}
