package io.tidemark.bench.topics;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.LeaderPlacement;
import io.tidemark.bench.harness.ResourceUsage;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.controller.topic.NewPartitions;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench scale}, which measures a cluster with up to 10,000 partitions: how long
 * their creation takes, what they cost while idle, and how long the failover and restart of a node
 * take. It fails if a record is lost or the controller fences a healthy node.
 */
@Command(
    name = "scale",
    description = {
      "Creates many partitions of three replicas, and writes a record to each. Then it measures the"
          + " idle nodes, kills one, writes to each partition again, and restarts the node.",
      "The nodes run with metrics. It fails when a healthy node is fenced, or a record is lost."
    })
public final class PartitionScaleCommand implements Callable<Integer> {
  private static final int TOPIC_SIZE = 100;
  private static final long STEP_NANOS = TimeUnit.MINUTES.toNanos(5);
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final String FETCHES = "tidemark_requests_seconds_count{request=\"FetchFollower\"";

  @Mixin private ClusterOptions cluster;
  @Mixin private DurationOptions time;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description = "Number of partitions, created in topics of 100 (default: ${DEFAULT-VALUE}).")
  private int partitions = NewPartitions.MAX_PARTITIONS_PER_CLUSTER;

  @Option(names = "--kill-controller", description = "Kills the active controller's node.")
  private boolean killsController;

  @Option(
      names = "--rolling-restart",
      description = "Finally stops each node gracefully, and starts it again.")
  private boolean restartsAll;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    time.check(cluster);
    cluster.require("--partitions", partitions, 1, NewPartitions.MAX_PARTITIONS_PER_CLUSTER);
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("partitions", partitions);
    parameters.put("killController", killsController);
    parameters.put("rollingRestart", restartsAll);
    time.addTo(parameters);
    cluster.addTo(parameters);
    BenchCluster.NodeOptions withMetrics =
        new BenchCluster.NodeOptions() {
          @Override
          public void prepare(NodeProcesses nodes) {
            nodes.withHttp();
          }

          @Override
          public List<String> of(NodeProcesses nodes, int id) {
            return List.of();
          }
        };
    return BenchmarkRunner.execute(
        cluster, parameters, withMetrics, bench -> new Run(bench).measure());
  }

  private interface Action {
    void run() throws Exception;
  }

  private final class Run {
    private final BenchCluster bench;
    private final RunResults figures = new RunResults();
    private final List<String> topics = new ArrayList<>();
    private List<Integer> survivors = BenchCluster.IDS;
    private long writes;
    private long misplaced;

    Run(BenchCluster bench) {
      this.bench = bench;
    }

    RunResults measure() throws Exception {
      count("create", "creating and writing", this::create);
      figures.add(
          "createIsrRemovals",
          "  followers removed from an ISR",
          linesWith("from the in-sync replicas", BenchCluster.IDS),
          0);
      IdleClusterCommand.measureIdle(bench, time, figures);
      int controller = await(bench.client().describeCluster()).controllerId();
      int victim = killsController ? controller : LeaderPlacement.other(controller);
      survivors = BenchCluster.IDS.stream().filter(id -> id != victim).toList();
      count("kill", "kill and writing", () -> kill(victim));
      count("restart", "restart until in sync", () -> restart(victim));
      double victimCpu = ResourceUsage.cpuOf(bench.nodes().process(victim).toHandle());
      writeToEach();
      // A node reports its own fencing only when it was ready. So another node counts for the
      // restarted one, without the kill itself.
      long fenced =
          linesWith("is out of service", survivors)
              + Math.max(
                  0, linesWith("no longer running: [" + victim + "]", survivors.subList(0, 1)) - 1);
      figures.add("restartedCpuSeconds", "  CPU seconds, restarted node", victimCpu, 1);
      if (restartsAll) {
        restartGracefully();
      }
      return figures
          .add(
              "elections",
              "controller elections",
              linesWith("is the active controller", BenchCluster.IDS),
              0)
          .add("healthyNodesFenced", "healthy nodes fenced", fenced, 0)
          .add("misplaced", "records at an unexpected offset", misplaced, 0)
          .faultIf(fenced > 0, "healthy nodes were fenced " + fenced + " times")
          .faultIf(misplaced > 0, misplaced + " records follow a lost or a duplicated one");
    }

    private void count(String name, String label, Action action) throws Exception {
      double fetches = fetches();
      double cpu = cpu();
      long began = System.nanoTime();
      action.run();
      double seconds = (System.nanoTime() - began) / 1e9;
      bench.progress().printMessage(String.format(Locale.ROOT, "%s: %.1f s", label, seconds));
      figures
          .add(name + "Seconds", label + ", s", seconds, 1)
          .add(
              name + "CpuSeconds",
              "  CPU seconds, each other node",
              (cpu() - cpu) / survivors.size(),
              1)
          .add(name + "Fetches", "  followers' fetches answered", fetches() - fetches, 0);
    }

    private void create() throws Exception {
      for (int made = 0; made < partitions; made += TOPIC_SIZE) {
        String topic = "scale-" + topics.size();
        int size = Math.min(TOPIC_SIZE, partitions - made);
        await(
            bench
                .client()
                .createTopic(topic, size, BenchCluster.NODES, Map.of("retention-time", "7 d")));
        topics.add(topic);
        bench.progress().show("partitions created", made + size, partitions);
      }
      writeToEach();
      awaitAll("in sync", it -> it.isr().size() == BenchCluster.NODES);
    }

    private void kill(int victim) throws Exception {
      long began = System.nanoTime();
      bench.nodes().kill(victim);
      awaitAll("led by others", it -> survivors.contains(it.leader()));
      figures.add(
          "newLeadersSeconds", "kill until new leaders, s", (System.nanoTime() - began) / 1e9, 1);
      writeToEach();
    }

    private void restart(int victim) throws Exception {
      bench.nodes().start(victim);
      awaitAll("in sync again", it -> it.isr().size() == BenchCluster.NODES);
    }

    /** Restarts the controller's node last, so that its stop requires the only election. */
    private void restartGracefully() throws Exception {
      int controller = await(bench.client().describeCluster()).controllerId();
      List<Integer> order = new ArrayList<>(BenchCluster.IDS);
      order.sort(Comparator.comparing(id -> id == controller));
      long longestStopNanos = 0;
      for (int id : order) {
        long began = System.nanoTime();
        bench.nodes().stop(id);
        longestStopNanos = Math.max(longestStopNanos, System.nanoTime() - began);
        writeToEach();
        restart(id);
      }
      writeToEach();
      long handovers = linesWith("has handed over its leaderships", BenchCluster.IDS);
      figures
          .add("longestStopSeconds", "longest graceful stop, s", longestStopNanos / 1e9, 1)
          .faultIf(handovers < order.size(), "a node stopped before it had handed over");
    }

    /** Each partition has one record of each earlier round, so the offsets show any loss. */
    private void writeToEach() throws Exception {
      Producer<String, String> producer =
          Producer.create(
              ProducerSettings.create(bench.client(), Serializer.string(), Serializer.string())
                  .withDeliveryTimeout(Duration.ofNanos(STEP_NANOS)));
      List<CompletableFuture<Long>> offsets = new ArrayList<>();
      for (int i = 0; i < partitions; i++) {
        var record =
            new ProducerRecord<String, String>(
                topics.get(i / TOPIC_SIZE), i % TOPIC_SIZE, null, "x");
        offsets.add(producer.send(record).thenApply(it -> it.offset()).toCompletableFuture());
      }
      for (int i = 0; i < partitions; i++) {
        misplaced += offsets.get(i).get(STEP_NANOS, TimeUnit.NANOSECONDS) == writes ? 0 : 1;
        bench.progress().show("records acknowledged", i + 1, partitions);
      }
      writes++;
      await(producer.close());
    }

    /** Looks at one topic at a time, because a look at all of them would be a load of its own. */
    private void awaitAll(String what, Predicate<PartitionDescription> condition) throws Exception {
      long until = System.nanoTime() + STEP_NANOS;
      for (int done = 0; done < topics.size(); ) {
        // The request fails while the broker that answers has not learned of a new topic.
        if (await(
            bench
                .client()
                .describeTopic(topics.get(done))
                .handle(
                    (topic, failure) ->
                        failure == null && topic.partitions().stream().allMatch(condition)))) {
          done++;
        } else if (System.nanoTime() - until > 0) {
          throw new IllegalStateException(
              "topic %s is not %s after five minutes".formatted(topics.get(done), what));
        } else {
          bench.pauseUntil(System.nanoTime() + LOOK_NANOS);
        }
        bench.progress().show("topics " + what, done, topics.size());
      }
    }

    private double cpu() {
      return survivors.stream()
          .mapToDouble(id -> ResourceUsage.cpuOf(bench.nodes().process(id).toHandle()))
          .sum();
    }

    private double fetches() throws IOException {
      double sum = 0;
      for (int id : survivors) {
        String line =
            bench
                .metricsOf(id)
                .lines()
                .filter(it -> it.startsWith(FETCHES))
                .findAny()
                .orElseThrow();
        sum += Double.parseDouble(line.substring(line.lastIndexOf(' ')));
      }
      return sum;
    }

    private long linesWith(String text, List<Integer> nodes) throws IOException {
      long count = 0;
      for (int id : nodes) {
        try (Stream<String> lines = Files.lines(bench.nodes().logFileOf(id))) {
          count += lines.filter(line -> line.contains(text)).count();
        }
      }
      return count;
    }
  }
}
