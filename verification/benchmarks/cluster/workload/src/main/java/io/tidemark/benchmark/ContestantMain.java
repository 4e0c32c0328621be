package io.tidemark.benchmark;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The shared main program for benchmarking a system with which Tidemark is compared (Kafka,
 * SOFAJRaft or etcd). It starts the system's nodes, runs the workload, and prints the result as a
 * line of JSON for {@link ClusterBenchmark}. With {@code --turns}, it keeps the nodes running and
 * measures once for each line on standard input, which contains the options of that run.
 */
@Command(mixinStandardHelpOptions = true)
public final class ContestantMain implements Callable<Integer> {
  @Mixin private Plan plan;

  private final Peer.Starter starter;

  private ContestantMain(Peer.Starter starter) {
    this.starter = starter;
  }

  /** Runs the benchmark, and then exits the JVM. */
  public static void run(String contestant, Peer.Starter starter, String[] args) {
    CommandLine command = new CommandLine(new ContestantMain(starter));
    System.exit(
        command.setCommandName(contestant).setCaseInsensitiveEnumValuesAllowed(true).execute(args));
  }

  @Override
  public Integer call() throws Exception {
    plan.check();
    try (Nodes nodes = new Nodes(plan.directory)) {
      try (Peer peer = starter.start(plan, nodes)) {
        if (plan.workload == Plan.Workload.READ) {
          BacklogRun.prepare(plan, peer);
        }
        if (plan.turns) {
          measureTurns(peer, nodes);
        } else {
          System.out.println(measure(peer, nodes).toJson());
        }
      } catch (Exception e) {
        nodes.showLogs(System.err);
        throw e;
      }
    }
    return 0;
  }

  private void measureTurns(Peer peer, Nodes nodes) throws Exception {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      plan.parse(line.split(" "));
      System.out.println(measure(peer, nodes).toJson());
    }
  }

  private Measurement measure(Peer peer, Nodes nodes) throws Exception {
    if (plan.workload == Plan.Workload.READ) {
      return BacklogRun.measure(plan, peer, nodes);
    }
    return plan.onNodes ? Load.runOnNodes(plan, peer, nodes) : Load.run(plan, peer, nodes);
  }
}
