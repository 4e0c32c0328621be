package io.tidemark.simulation.cli;

import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.plan.PlannedFault;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Prints the results of {@code bin/tidemark simulate}: the totals and coverage counters as text or
 * JSON, and for a violated invariant the preceding faults and events, with the commands that
 * reproduce it.
 */
final class SimulationReport {
  private final SimulatorOptions options;
  private final PrintStream out;

  SimulationReport(SimulatorOptions options, PrintStream out) {
    this.options = options;
    this.out = out;
  }

  /** The totals over all seeds that were run. */
  record Totals(long seeds, long steps, int violations, long hash, double seconds) {
    double seedsPerSecond() {
      return seconds == 0 ? 0 : seeds / seconds;
    }
  }

  void printViolation(SimulationResult outcome, List<Integer> faults) {
    InvariantViolation violation = outcome.violation();
    out.printf(
        Locale.ROOT,
        "VIOLATION of invariant %s in seed %s at step %d, %.3f ms: %s%n",
        violation.invariant(),
        Long.toUnsignedString(outcome.seed()),
        outcome.steps(),
        outcome.virtualNanos() / 1e6,
        violation.detail());
    if (violation.getCause() != null) {
      violation.getCause().printStackTrace(out);
    }
    out.println(outcome.mix());
    out.println("faults until then:");
    for (PlannedFault fault : outcome.plan()) {
      if (fault.step() <= outcome.steps() && (faults == null || faults.contains(fault.index()))) {
        out.printf("  %2s at step %5s: %s%n", fault.index(), fault.step(), fault.kind());
      }
    }
    out.println("last events:");
    outcome.last().forEach(out::println);
    String chosen =
        faults == null
            ? ""
            : " --faults "
                + (faults.isEmpty()
                    ? "none"
                    : faults.stream().map(String::valueOf).collect(Collectors.joining(",")));
    out.println("replay: " + command("--replay", outcome.seed()) + chosen);
    if (faults == null) {
      out.println("shrink: " + command("--shrink", outcome.seed()));
    }
  }

  private String command(String task, long seed) {
    return "bin/tidemark simulate %s %s --profile %s"
        .formatted(
            task, Long.toUnsignedString(seed), CoverageCounters.displayName(options.profile()));
  }

  void printText(Totals totals, CoverageCounters coverage) {
    coverage.counts().forEach((name, count) -> out.printf("%12s %s%n", count, name));
    out.printf(
        Locale.ROOT,
        "%s: %d seeds, %d steps, %d violations, hash %016x, %.1f s, %.1f seeds/s%n",
        CoverageCounters.displayName(options.profile()),
        totals.seeds(),
        totals.steps(),
        totals.violations(),
        totals.hash(),
        totals.seconds(),
        totals.seedsPerSecond());
  }

  /** Prints one line of JSON. The names contain no characters that need escaping. */
  void printJson(Totals totals, CoverageCounters coverage, SimulationResult violated) {
    StringBuilder json = new StringBuilder("{");
    json.append("\"seeds\":").append(totals.seeds());
    json.append(",\"steps\":").append(totals.steps());
    json.append(",\"violations\":").append(totals.violations());
    json.append(",\"profile\":\"")
        .append(CoverageCounters.displayName(options.profile()))
        .append('"');
    json.append(",\"hash\":\"").append("%016x".formatted(totals.hash())).append('"');
    json.append(",\"seconds\":").append(String.format(Locale.ROOT, "%.3f", totals.seconds()));
    json.append(",\"seedsPerSecond\":")
        .append(String.format(Locale.ROOT, "%.1f", totals.seedsPerSecond()));
    if (violated != null) {
      json.append(",\"violatedSeed\":").append(Long.toUnsignedString(violated.seed()));
      json.append(",\"violatedStep\":").append(violated.steps());
      json.append(",\"violatedInvariant\":\"").append(violated.violation().invariant()).append('"');
    }
    json.append(",\"coverage\":{");
    String separator = "";
    for (Map.Entry<String, Long> entry : coverage.counts().entrySet()) {
      json.append(separator).append('"').append(entry.getKey()).append("\":");
      json.append(entry.getValue());
      separator = ",";
    }
    out.println(json.append("}}"));
  }
}
