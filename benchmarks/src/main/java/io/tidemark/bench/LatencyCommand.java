package io.tidemark.bench;

import static io.tidemark.cli.local.BlockingCalls.await;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** How long acknowledgements take at a rate that the cluster can take. */
@Command(
    name = "latency",
    description = {
      "Writes at a fixed rate, whatever becomes of the records before (an open loop), and reports how"
          + " long acknowledgements took from the time at which each record was to be sent: one"
          + " that waited behind a slow one counts with its whole wait.",
      "The producer's linger, 5 ms by default, is part of it; --linger 0 shows the cluster's own"
          + " share."
    })
final class LatencyCommand implements Callable<Integer> {
  private static final int MAX_RATE = 10_000_000;

  @Mixin private ClusterOptions cluster;
  @Mixin private LoadOptions load = new LoadOptions(8);
  @Mixin private TimeOptions time;
  @Mixin private Turns turns;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Records a second, to all partitions together (default: ${DEFAULT-VALUE}).")
  private int rate = 1_000;

  private int topics;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    load.check(cluster);
    time.check(cluster);
    cluster.require("--rate", rate, 1, MAX_RATE);
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("rate", rate);
    load.addTo(parameters);
    time.addTo(parameters);
    cluster.addTo(parameters);
    return Runs.execute(
        cluster, parameters, List.of(), turns.of(cluster, parameters, this::measure));
  }

  private Figures measure(BenchCluster bench) throws Exception {
    String topic = "latency-" + ++topics;
    bench.createTopic(topic, load.partitions());
    Tally tally = new Tally(load.partitions());
    InFlightLimit inFlight = load.inFlightLimit(1);
    Writer writer =
        new Writer(
            load.target(bench.client(), topic),
            tally,
            inFlight,
            SendSchedule.atRate(inFlight, rate, System.nanoTime()),
            Writer.Key.NONE);
    Window window = Window.measure(bench, tally, time.warmup(), time.seconds());
    await(writer.stop());
    Figures figures = new Figures();
    window.addLatencies(figures);
    window.addThroughput(figures, load.size());
    window.used().addTo(figures, window.records());
    RecordCountCheck.of(bench, topic, tally).addTo(figures, load.acks(), tally);
    await(bench.client().admin().deleteTopic(topic));
    return figures;
  }
}
