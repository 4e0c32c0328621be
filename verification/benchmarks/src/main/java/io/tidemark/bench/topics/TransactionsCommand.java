package io.tidemark.bench.topics;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.workload.CheckedTransactionWriter;
import io.tidemark.bench.workload.LoadOptions;
import io.tidemark.client.Producer;
import io.tidemark.common.Acks;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.protocol.TopicName;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench transactions}, which measures the commit rate and latency of one producer
 * whose transactions each write a record to every partition. With {@code --kills}, it also checks
 * that transactions stay atomic when the transaction coordinator or a partition leader is killed.
 */
@Command(
    name = "transactions",
    description = {
      "Commits one transaction after the other, each with one record for every partition.",
      "With --kills it then also aborts every fifth one, and kills the coordinator and leaders. At the end, a reader of committed records must find each committed record once, and no other."
    })
public final class TransactionsCommand implements Callable<Integer> {
  private static final String TOPIC = "transactions";
  private static final String ID = "bench";

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(3);
  @Mixin private DurationOptions time;

  @Option(
      names = "--kills",
      paramLabel = "N",
      description = "Nodes to kill (SIGKILL) after the measurement (default: ${DEFAULT-VALUE}).")
  private int kills;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    time.check(cluster);
    cluster.require("--kills", kills, 0, 1_000);
    cluster.require(load.acks() == Acks.ALL, "transactions need --acks all");
    Map<String, Object> parameters = new LinkedHashMap<>();
    load.addTo(parameters);
    time.addTo(parameters);
    parameters.put("kills", kills);
    cluster.addTo(parameters);
    return BenchmarkRunner.execute(cluster, parameters, List.of(), this::measure);
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    bench.createTopic(TOPIC, load.partitions());
    AckRecorder commits = new AckRecorder(1);
    CheckedTransactionWriter written =
        new CheckedTransactionWriter(
            Producer.create(load.settings(bench.client()).withTransactionalId(ID)),
            TOPIC,
            load,
            commits);
    MeasurementWindow window =
        MeasurementWindow.measure(bench, commits, time.warmup(), time.seconds());
    for (int kill = 0; kill < kills; kill++) {
      written.abortSome();
      int victim =
          kill % 2 == 0
              ? leader(bench, TopicName.TRANSACTIONS, ID.hashCode())
              : leader(bench, TOPIC, kill);
      bench.progress().printMessage("killing node " + victim);
      bench.nodes().kill(victim);
      long before = commits.acknowledged();
      bench.processes().awaitCluster("commits go on", any -> commits.acknowledged() > before + 10);
      bench.nodes().start(victim);
      bench.processes().awaitInSync("in sync again", TOPIC);
      bench.processes().awaitInSync("in sync again", TopicName.TRANSACTIONS);
    }
    RunResults figures =
        new RunResults()
            .add("commitsPerSecond", "commits/s", window.records() / window.seconds(), 0);
    window.addLatencies(figures);
    written.stopAndCheck(bench, figures);
    return figures;
  }

  private static int leader(BenchCluster bench, String topic, int hash) throws Exception {
    List<PartitionDescription> partitions =
        bench.processes().awaitInSync("in sync", topic).partitions();
    return partitions.get(Math.floorMod(hash, partitions.size())).leader();
  }
}
