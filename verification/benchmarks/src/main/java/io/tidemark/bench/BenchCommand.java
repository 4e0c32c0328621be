package io.tidemark.bench;

import io.tidemark.bench.budget.BudgetCommand;
import io.tidemark.bench.features.FeaturesCommand;
import io.tidemark.bench.limits.LimitsCommand;
import io.tidemark.bench.machines.MachinesBenchCommand;
import io.tidemark.bench.overload.OverloadCommand;
import io.tidemark.bench.recovery.CatchUpCommand;
import io.tidemark.bench.recovery.EntityFailoverCommand;
import io.tidemark.bench.recovery.FailoverCommand;
import io.tidemark.bench.start.StartCommand;
import io.tidemark.bench.topics.BackupBenchCommand;
import io.tidemark.bench.topics.CompactionCommand;
import io.tidemark.bench.topics.FeatureCostCommand;
import io.tidemark.bench.topics.IdleClusterCommand;
import io.tidemark.bench.topics.LatencyCommand;
import io.tidemark.bench.topics.PartitionScaleCommand;
import io.tidemark.bench.topics.ReadBacklogCommand;
import io.tidemark.bench.topics.RemotingCommand;
import io.tidemark.bench.topics.ThroughputCommand;
import io.tidemark.bench.topics.TransactionsCommand;
import io.tidemark.internal.cli.Subcommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Implements {@code bin/tidemark bench}, whose subcommands run benchmarks against a cluster of
 * processes on the local host.
 */
@Command(
    name = "bench",
    description = {
      "Measures a cluster of three nodes, each a process of its own on the loopback address with"
          + " its data on a real disk. This process is the client.",
      "It reports the host's load before the run, and the share of CPU time that other processes used during it. Above a few percent, the results are unreliable. Everything that it"
          + " wrote is removed at the end, even after Ctrl-C.",
      "Exit code 0 only when no acknowledged record was lost, written twice or failed; 2 for wrong"
          + " arguments."
    },
    footer = {
      "",
      "bin/tidemark bench throughput --size 1024 --partitions 8 --runs 3 --json",
      "bin/tidemark bench latency --rate 1000"
    },
    subcommands = {
      ThroughputCommand.class,
      LatencyCommand.class,
      ReadBacklogCommand.class,
      TransactionsCommand.class,
      FailoverCommand.class,
      MachinesBenchCommand.class,
      OverloadCommand.class,
      LimitsCommand.class,
      EntityFailoverCommand.class,
      CatchUpCommand.class,
      CompactionCommand.class,
      BackupBenchCommand.class,
      FeatureCostCommand.class,
      IdleClusterCommand.class,
      StartCommand.class,
      RemotingCommand.class,
      FeaturesCommand.class,
      BudgetCommand.class,
      PartitionScaleCommand.class
    })
public final class BenchCommand implements Subcommand, Runnable {
  @CommandLine.Spec private CommandLine.Model.CommandSpec spec;

  @CommandLine.Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this.")
  private boolean help;

  @Override
  public void run() {
    throw new CommandLine.ParameterException(
        spec.commandLine(), "what to measure is missing: " + String.join(", ", subcommands()));
  }

  private Iterable<String> subcommands() {
    return spec.subcommands().keySet();
  }
}
