package io.tidemark.bench.machines;

import io.tidemark.bench.callers.CallerLoad;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.machines.MachineType;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options of {@code bench machines} that describe the requests. With {@code --turns}, each line
 * of input can replace them, so that one warmed-up cluster measures several workloads.
 */
final class MachineLoadOptions {
  @Mixin private DurationOptions time;

  @Option(
      names = "--calls",
      paramLabel = "KIND",
      description =
          "The kind of request: commands or queries to counters, puts or gets to the map, or"
              + " orders sent from the nodes (default: ${DEFAULT-VALUE}).")
  private String calls = "commands";

  @Option(
      names = "--on-nodes",
      description =
          "The callers of commands run on the nodes. Only their rate and sum are checked.")
  private boolean onNodes;

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      description = "Number of requests in flight (default: ${DEFAULT-VALUE}).")
  private int inFlight = 256;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description =
          "Requests per second. A client sends them in ten bursts, and callers on the nodes at"
              + " random times (default: 0, for no limit).")
  private int rate;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description =
          "Number of partitions of each state machine type and of the map (default: ${DEFAULT-VALUE}).")
  private int partitions = MachineType.DEFAULT_PARTITIONS;

  @Option(
      names = "--types",
      paramLabel = "N",
      description =
          "Number of state machine types that the callers on the nodes use at once (default:"
              + " ${DEFAULT-VALUE}).")
  private int types = 1;

  @Option(
      names = "--size",
      paramLabel = "BYTES",
      description = "Size of the values of puts and gets (default: ${DEFAULT-VALUE}).")
  private int size = 100;

  @Option(
      names = "--compute",
      paramLabel = "MICROS",
      description = "Extra CPU time of each order's handler (default: ${DEFAULT-VALUE}).")
  private int computeMicros;

  void check(ClusterOptions cluster) {
    time.check(cluster);
    cluster.choose(
        "--calls", List.of(calls), List.of("commands", "queries", "puts", "gets", "orders"));
    cluster.require(
        !onNodes || placesOrders() || calls.equals("commands"),
        "callers on the nodes send only commands or orders");
    cluster.require(types == 1 || runsOnNodes(), "--types needs callers on the nodes");
    cluster.require("--types", types, 1, 20);
    cluster.require("--compute", computeMicros, 0, placesOrders() ? 100_000 : 0);
    cluster.require("--in-flight", inFlight, runsOnNodes() ? BenchCluster.NODES : 1, 10_000);
    if (rate != 0) {
      cluster.require("--rate", rate, 10, Integer.MAX_VALUE);
    }
    cluster.require("--partitions", partitions, 1, 100);
    cluster.require("--size", size, Long.BYTES, 100_000);
  }

  void addTo(Map<String, Object> parameters) {
    parameters.put("calls", calls);
    parameters.put("inFlight", inFlight);
    parameters.put("rate", rate);
    parameters.put("types", types);
    parameters.put("computeMicros", computeMicros);
    parameters.put("partitions", partitions);
    parameters.put("size", size);
    time.addTo(parameters);
  }

  DurationOptions time() {
    return time;
  }

  int partitions() {
    return partitions;
  }

  int inFlight() {
    return inFlight;
  }

  boolean runsOnNodes() {
    return onNodes || placesOrders();
  }

  private boolean placesOrders() {
    return calls.equals("orders");
  }

  CallerLoad forNodes() {
    return new CallerLoad(placesOrders(), types, partitions, inFlight, rate, computeMicros);
  }

  MachineRequestLoad.Plan forClient() {
    var kind = MachineRequestLoad.Kind.valueOf(calls.toUpperCase(Locale.ROOT));
    return new MachineRequestLoad.Plan(
        kind, partitions, inFlight, rate == 0 ? Integer.MAX_VALUE : rate, size);
  }
}
