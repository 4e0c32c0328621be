package io.tidemark.internal.cli.demo;

import io.tidemark.internal.cli.demo.DemoRun.Fault;
import io.tidemark.internal.cli.local.AcksOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code tidemark demo}, which starts a local cluster, kills a node while writing
 * records, and checks that no acknowledged record is lost. This class validates the options, and
 * then runs that scenario ({@link DemoRun}), a demonstration of log truncation for {@code
 * --diverge} ({@link DivergenceDemo}), or a benchmark of entity failover for {@code --entities}.
 */
@Command(
    name = "demo",
    description = {
      "Starts nodes as processes on this host, writes every line of the files as a record, kills"
          + " the node that leads most partitions with SIGKILL when half is acknowledged, restarts"
          + " it, reads everything back and compares.",
      "Exit code 0 only when every acknowledged record was read exactly once and in order, and all"
          + " replicas are the same."
    })
public final class DemoCommand implements Callable<Integer> {

  @CommandLine.Spec private CommandLine.Model.CommandSpec spec;

  @Parameters(
      paramLabel = "FILE",
      description =
          "Files whose lines are the records (default: Tidemark's sources or documentation).")
  private List<Path> files = new ArrayList<>();

  @Option(names = "--nodes", description = "How many nodes, 3 to 9 (default: ${DEFAULT-VALUE}).")
  private int nodes = 3;

  @Option(
      names = "--partitions",
      description = "How many partitions, 1 to 200 (default: ${DEFAULT-VALUE}).")
  private int partitions = 6;

  @Option(
      names = "--acks",
      description = "none, leader or all; or 0, 1, all (default: ${DEFAULT-VALUE}).")
  private String acks = "all";

  @Option(names = "--no-fault", description = "Kills nothing.")
  private boolean noFault;

  @Option(
      names = "--kill-controller",
      description = "Kills the node with the controller and the shard coordinator instead.")
  private boolean killController;

  @Option(names = "--kill-all", description = "Kills all nodes together instead.")
  private boolean killAll;

  @Option(
      names = "--entities",
      description =
          "Shows failover of sharded entities instead: kills a node under 1,000 busy accounts, and"
              + " repeats that with Akka's defaults. Takes two minutes.")
  private boolean entities;

  @Option(
      names = "--diverge",
      description =
          "Shows log truncation instead: kills a leader whose followers lag, and draws the three"
              + " logs after each step until they are identical again.")
  private boolean diverge;

  @Option(
      names = "--dir",
      description =
          "An empty or new directory for the nodes' data, which is kept afterwards"
              + " (default: a temporary one).")
  private @Nullable Path dir;

  @Option(names = "--watch", description = "Opens the dashboard in a browser, and runs slowly.")
  private boolean watch;

  @Option(names = "--json", description = "Ends with one line of JSON.")
  private boolean json;

  @Override
  public Integer call() throws Exception {
    if (entities) {
      return runEntitiesDemo();
    }
    check(nodes >= 3 && nodes <= 9, "--nodes " + nodes + "; allowed: 3 to 9");
    check(
        partitions >= 1 && partitions <= 200, "--partitions " + partitions + "; allowed: 1 to 200");
    int faults = Collections.frequency(List.of(noFault, killController, killAll), true);
    check(faults <= 1, "--no-fault, --kill-controller and --kill-all exclude each other");
    for (Path file : files) {
      check(Files.exists(file), file + ": no such file");
      check(Files.isRegularFile(file) && Files.isReadable(file), file + ": not a readable file");
    }
    if (dir != null) {
      check(DemoFiles.isEmptyOrNew(dir), "--dir " + dir + ": exists and is not an empty directory");
    }
    if (diverge) {
      return runDivergenceDemo();
    }
    List<Path> input = files.isEmpty() ? DemoFiles.findTidemarkSources() : files;
    check(!input.isEmpty(), "the project's own sources were not found; name a FILE");
    DemoEnvironment environment = new DemoEnvironment(dir);
    DemoRun.Plan plan =
        new DemoRun.Plan(
            input,
            nodes,
            partitions,
            AcksOption.parse(acks, this::usageError),
            selectedFault(),
            watch,
            spec.root().userObject().getClass());
    DemoResult result = environment.run(() -> DemoRun.startAndRun(plan, environment));
    result.print(System.out);
    if (json) {
      System.out.println(result.toJson());
    }
    return result.ok() ? 0 : 1;
  }

  /** Runs the demo of log truncation, and returns the exit code. */
  private int runDivergenceDemo() throws Exception {
    List<String> allowed = List.of("--diverge", "--dir", "--json", "--watch");
    check(
        files.isEmpty()
            && spec.commandLine().getParseResult().matchedOptions().stream()
                .allMatch(option -> allowed.contains(option.longestName())),
        "--diverge replays a fixed timeline, so it allows only --dir, --json and --watch");
    DemoEnvironment environment = new DemoEnvironment(dir);
    DivergenceDemo demo =
        new DivergenceDemo(environment, spec.root().userObject().getClass(), watch, json);
    boolean passed = environment.run(demo::run);
    return passed ? 0 : 1;
  }

  /** Runs the benchmark of entity failover, and returns its exit code. */
  private int runEntitiesDemo() {
    int argumentCount = spec.commandLine().getParseResult().matchedArgs().size();
    check(argumentCount == (json ? 2 : 1), "--entities allows only --json; see bench entities");
    check(
        spec.root().subcommands().containsKey("bench"),
        "--entities runs a benchmark, and the published command line has no benchmarks;"
            + " run bin/tidemark demo --entities in a checkout of Tidemark's sources");
    String bench = "bench entities --by both --accounts 1000 --rate 1000";
    return spec.root().commandLine().execute((bench + (json ? " --json" : "")).split(" "));
  }

  private Fault selectedFault() {
    if (noFault) {
      return Fault.NONE;
    }
    if (killController) {
      return Fault.CONTROLLER;
    }
    return killAll ? Fault.ALL : Fault.BUSIEST;
  }

  /** Fails the command with a usage error unless the condition holds. */
  private void check(boolean condition, String message) {
    if (!condition) {
      throw usageError(message);
    }
  }

  private ParameterException usageError(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
