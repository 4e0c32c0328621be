package io.tidemark.simulation.cli;

import io.tidemark.simulation.Simulation.FaultFilter;
import io.tidemark.simulation.cli.SimulatorOptions.UsageException;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.plan.SimulationProfile;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/**
 * The entry point of {@code bin/tidemark simulate}, which simulates random seeds of one or all
 * profiles, replays one seed, or reduces a failing seed to the faults that matter. It exits with 0
 * on success, 1 if an invariant was violated, and 2 for invalid arguments.
 */
public final class SimulatorMain {
  private SimulatorMain() {}

  public static void main(String[] args) {
    System.exit(run(List.of(args), System.out, System.err));
  }

  static int run(List<String> args, PrintStream out, PrintStream err) {
    if (args.contains("--help") || args.contains("-h")) {
      out.println(SimulatorOptions.help());
      return 0;
    }
    if (!args.isEmpty() && args.get(0).equals("groups")) {
      return GroupSimulationCommand.run(args.subList(1, args.size()), out, err);
    }
    SimulatorOptions options;
    try {
      options = SimulatorOptions.parse(args);
    } catch (UsageException e) {
      err.println("tidemark simulate: " + e.getMessage());
      return 2;
    }
    return switch (options.task()) {
      case RUN -> runSeeds(options, out, err);
      case RUN_ALL_PROFILES -> runAllProfiles(options, out, err);
      case REPLAY -> replay(options, out);
      case SHRINK -> shrink(options, out);
    };
  }

  /**
   * Runs each profile's seeds in this process, which thus warms up only once, until the first
   * violation.
   */
  private static int runAllProfiles(SimulatorOptions options, PrintStream out, PrintStream err) {
    for (SimulationProfile profile : SimulationProfile.values()) {
      if (profile.seedsInCi() > 0) {
        int exitCode = runSeeds(options.ciSeedsOf(profile), out, err);
        if (exitCode != 0) {
          return exitCode;
        }
      }
    }
    return 0;
  }

  /** Runs the seeds until the first violation, and returns the exit code. */
  private static int runSeeds(SimulatorOptions options, PrintStream out, PrintStream err) {
    CoverageCounters coverage = new CoverageCounters();
    coverage.expect(ExpectedCoverage.of(options.profile()));
    long start = System.nanoTime();
    long seeds = 0;
    long steps = 0;
    long hash = 0;
    SimulationResult outcome = null;
    for (long seed = options.first(); ; seed++) {
      outcome = SimulationResult.of(seed, options, FaultFilter.ALL, null, coverage);
      seeds++;
      steps += outcome.steps();
      hash = SeededRandom.mix(hash * 31 + outcome.hash());
      if (outcome.isViolation() || seed == options.last()) {
        break;
      }
    }
    double seconds = (System.nanoTime() - start) / 1e9;
    boolean violated = outcome.isViolation();
    SimulationReport.Totals totals =
        new SimulationReport.Totals(seeds, steps, violated ? 1 : 0, hash, seconds);
    if (violated) {
      new SimulationReport(options, options.json() ? err : out).printViolation(outcome, null);
    }
    SimulationReport report = new SimulationReport(options, out);
    if (options.json()) {
      report.printJson(totals, coverage, violated ? outcome : null);
    } else {
      report.printText(totals, coverage);
    }
    return violated ? 1 : 0;
  }

  private static int replay(SimulatorOptions options, PrintStream out) {
    FaultFilter filter = options.faults() == null ? FaultFilter.ALL : options.faults()::contains;
    SimulationResult outcome = SimulationResult.of(options.first(), options, filter, out::println);
    if (outcome.isViolation()) {
      List<Integer> faults = options.faults() == null ? null : new ArrayList<>(options.faults());
      new SimulationReport(options, out).printViolation(outcome, faults);
    }
    out.printf(
        "seed %s, %s steps, %s violations, hash %016x%n",
        Long.toUnsignedString(outcome.seed()),
        outcome.steps(),
        outcome.isViolation() ? 1 : 0,
        outcome.hash());
    return outcome.isViolation() ? 1 : 0;
  }

  private static int shrink(SimulatorOptions options, PrintStream out) {
    FaultShrinker.Shrunk shrunk = new FaultShrinker(options, options.first()).shrink();
    if (shrunk == null) {
      out.println("seed " + Long.toUnsignedString(options.first()) + " violates nothing");
      return 0;
    }
    new SimulationReport(options, out).printViolation(shrunk.outcome(), shrunk.faults());
    out.printf(
        "%s of %s faults are left after %s runs%n",
        shrunk.faults().size(), shrunk.outcome().plan().size(), shrunk.runs());
    return 1;
  }
}
