package io.tidemark.bench.machines;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.LeaderPlacement;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.machine.Machines;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench transfers}, which measures the cost of messages between state machines. A
 * transfer is a command that makes one wallet state machine send a message to another. The
 * benchmark compares the throughput and failover time of transfers with those of commands that send
 * no message, and checks that each message is applied exactly once.
 */
@Command(
    name = "transfers",
    description = {
      "Measures the rate of transfers between two state machines, and that of plain commands before and after. A"
          + " transfer is a command and a message, each with an event. It counts when it has arrived.",
      "Then both run together while nodes are killed and restarted. A stall is the longest time that"
          + " one of them took."
    })
public final class TransfersCommand implements Callable<Integer> {
  private static final int PARTITIONS = 3;

  /** Enough to have a transfer in flight between each of the nine pairs of partitions at a kill. */
  private static final int CALLERS_AT_KILLS = 64;

  @Mixin private ClusterOptions cluster;
  @Mixin private DurationOptions time;

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      description = "Number of commands in flight, for both rates (default: ${DEFAULT-VALUE}).")
  private int inFlight = 256;

  @Option(
      names = "--kills",
      paramLabel = "N",
      description = "Leaders to kill after the rates are measured (default: ${DEFAULT-VALUE}).")
  private int kills;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    time.check(cluster);
    cluster.require("--in-flight", inFlight, 1, 2_000);
    cluster.require("--kills", kills, 0, 200);
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("inFlight", inFlight);
    parameters.put("kills", kills);
    time.addTo(parameters);
    cluster.addTo(parameters);
    List<String> settings = new ArrayList<>(LeaderPlacement.SETTINGS);
    settings.add("-Dakka.extensions.0=" + BenchMachinesExtension.class.getName());
    settings.add("-Dakka.extensions.1=" + WalletsExtension.class.getName());
    return BenchmarkRunner.execute(cluster, parameters, settings, this::measure);
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    RunResults ofCommands = new RunResults();
    bench.processes().awaitInSync("machines ready", WalletsExtension.TOPIC);
    double before = plainRate(bench, ofCommands);

    AckRecorder tally = new AckRecorder(1);
    WalletTransferLoad transfers =
        startTransfers(bench, WalletTransferLoad.Mode.RATE, inFlight, tally);
    double rate = rateOf(bench, tally);
    WalletTransferLoad.Faults faults = transfers.stopAndCheck();
    // The first rate is of colder JVMs, which alone would favour the transfers.
    double plain = Math.max(before, plainRate(bench, ofCommands));
    RunResults figures =
        new RunResults()
            .add("transfersPerSecond", "transfers/s", rate, 0)
            .add("commandsPerSecond", "plain commands/s", plain, 0)
            .add("ratio", "transfers for each plain command", rate / plain, 2);

    if (kills > 0) {
      MachineRequestLoad commands = startCommands(bench, CALLERS_AT_KILLS);
      transfers = startTransfers(bench, WalletTransferLoad.Mode.LATENCY, CALLERS_AT_KILLS, tally);
      killLeaders(bench, commands, transfers, tally, figures);
      commands.stopAndCheck(ofCommands);
      faults = faults.plus(transfers.stopAndCheck());
    }
    figures.faults().addAll(ofCommands.faults());
    return figures
        .add("lost", "transfers lost", faults.lost(), 0)
        .add("duplicates", "transfers that arrived twice", faults.duplicates(), 0)
        .faultIf(faults.lost() > 0, faults.lost() + " transfers were lost")
        .faultIf(faults.duplicates() > 0, faults.duplicates() + " transfers arrived twice")
        .faultIf(tally.failed() > 0, "requests to wallets failed; first: " + tally.firstFailure());
  }

  private double plainRate(BenchCluster bench, RunResults checks) throws Exception {
    MachineRequestLoad commands = startCommands(bench, inFlight);
    double rate = rateOf(bench, commands.tally);
    commands.stopAndCheck(checks);
    return rate;
  }

  private double rateOf(BenchCluster bench, AckRecorder tally) throws Exception {
    MeasurementWindow window =
        MeasurementWindow.measure(bench, tally, time.warmup(), time.seconds());
    return window.records() / window.seconds();
  }

  private static MachineRequestLoad startCommands(BenchCluster bench, int count) throws Exception {
    MachineRequestLoad commands =
        new MachineRequestLoad(
            Machines.connect(bench.processes().system(), bench.nodes().clientAddresses()),
            new MachineRequestLoad.Plan(
                MachineRequestLoad.Kind.COMMANDS, PARTITIONS, count, Integer.MAX_VALUE, 0));
    commands.start();
    return commands;
  }

  public static WalletTransferLoad startTransfers(
      BenchCluster bench, WalletTransferLoad.Mode mode, int count, AckRecorder tally) {
    WalletTransferLoad transfers =
        new WalletTransferLoad(
            bench.processes(),
            mode,
            count,
            (caller, startedAt) -> tally.acknowledged(0, startedAt, System.nanoTime()),
            tally::failed);
    transfers.start();
    return transfers;
  }

  /** A stall includes the node's return, so that a transfer counts however late it arrives. */
  private void killLeaders(
      BenchCluster bench,
      MachineRequestLoad commands,
      WalletTransferLoad load,
      AckRecorder transfers,
      RunResults figures)
      throws Exception {
    List<String> topics = List.of(WalletsExtension.TOPIC, commands.topic());
    MachinesBenchCommand.awaitPreferredLeaders(bench, topics);
    takeStallMs(transfers);
    takeStallMs(commands.tally);
    long longest = 0;
    long longestPlain = 0;
    for (int i = 0; i < kills; i++) {
      // Each node leads one partition of each type.
      int node = BenchCluster.IDS.get(i % BenchCluster.NODES);
      MachinesBenchCommand.kill(bench, node, commands.tally, CALLERS_AT_KILLS);
      MachinesBenchCommand.restart(bench, node, topics);
      // Waits for the transfers that are still on their way.
      load.stopAndCheck();
      load.start();
      long stall = takeStallMs(transfers);
      long plain = takeStallMs(commands.tally);
      bench
          .progress()
          .printMessage(
              "node %s: transfers stalled %s ms, commands %s ms".formatted(node, stall, plain));
      longest = Math.max(longest, stall);
      longestPlain = Math.max(longestPlain, plain);
    }
    figures
        .add("longestStallMs", "longest stall of a transfer, ms", longest, 0)
        .add("commandStallMs", "longest stall of a plain command, ms", longestPlain, 0);
  }

  private static long takeStallMs(AckRecorder tally) {
    return TimeUnit.NANOSECONDS.toMillis(tally.takeLatencies().getMaxValue());
  }
}
