package io.tidemark.simulation.cli;

import io.tidemark.internal.coordinator.group.GroupSimulation;
import io.tidemark.simulation.cli.SimulatorOptions.UsageException;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Implements {@code bin/tidemark simulate groups}, which runs {@link GroupSimulation} for a range
 * of seeds and prints the first violation and the coverage. That simulation tests consumer groups
 * on a simplified log instead of a whole cluster.
 */
final class GroupSimulationCommand {
  static final String USAGE = "usage: tidemark simulate groups [--seeds A-B] [--json]";

  private GroupSimulationCommand() {}

  static int run(List<String> args, PrintStream out, PrintStream err) {
    try {
      for (String arg : args) {
        if (arg.startsWith("--") && !List.of("--seeds", "--json").contains(arg)) {
          throw new UsageException("unknown option '" + arg + "'; " + USAGE);
        }
      }
      return runSeeds(SimulatorOptions.parse(args), out, err);
    } catch (UsageException e) {
      err.println("tidemark simulate groups: " + e.getMessage());
      return 2;
    }
  }

  /** Runs the seeds until the first violation, and returns the exit code. */
  private static int runSeeds(SimulatorOptions options, PrintStream out, PrintStream err) {
    Map<String, Long> coverage = new TreeMap<>();
    String violation = null;
    long seeds = 0;
    for (long seed = options.first(); violation == null; seed++) {
      try {
        GroupSimulation.run(seed, coverage);
      } catch (AssertionError | RuntimeException e) {
        violation = e.toString();
        err.printf("VIOLATION in seed %s: %s%n", Long.toUnsignedString(seed), violation);
        err.printf(
            "again: bin/tidemark simulate groups --seeds %1$s-%1$s%n", Long.toUnsignedString(seed));
      }
      seeds++;
      if (seed == options.last()) {
        break;
      }
    }
    int violations = violation == null ? 0 : 1;
    if (options.json()) {
      String counts =
          coverage.entrySet().stream()
              .map(entry -> "\"" + entry.getKey() + "\":" + entry.getValue())
              .collect(Collectors.joining(","));
      out.printf("{\"seeds\":%s,\"violations\":%s,\"coverage\":{%s}}%n", seeds, violations, counts);
    } else {
      coverage.forEach((name, count) -> out.printf("%12s %s%n", count, name));
      out.printf("%s seeds, %s violations%n", seeds, violations);
    }
    return violations;
  }
}
