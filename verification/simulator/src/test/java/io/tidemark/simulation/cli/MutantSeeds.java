package io.tidemark.simulation.cli;

import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.cli.SimulatorOptions.UsageException;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.mutant.Mutant;
import io.tidemark.simulation.plan.SimulationProfile;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Maintains {@code verification/simulator/mutant-seeds.txt}, which records for each deliberate bug
 * ({@link Mutant}) a random seed with which the simulator detects it. Trying that seed first saves
 * tests a search through up to 1,000 seeds. A change to the protocol code can make an entry stale,
 * in which case the search runs again.
 */
final class MutantSeeds {
  static final String USAGE =
      "tidemark simulate mutants [NAME…]   finds these mutants, or all, and notes their seeds";
  static final int LIMIT = 1_000;

  /** Not below src, where each change would start a build. Tests run in the module's folder. */
  private final Path file =
      Path.of(
          System.getProperty("tidemark.home", "../.."), "verification/simulator/mutant-seeds.txt");

  private final Map<String, Long> seeds = new TreeMap<>();

  MutantSeeds() {
    try (Stream<String> lines = Files.lines(file)) {
      lines
          .filter(it -> !it.startsWith("#"))
          .map(it -> it.split(" "))
          .forEach(it -> seeds.put(it[0], Long.valueOf(it[1])));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the mutants that random runs must detect. Scenario tests cover the others. */
  static List<Mutant> mutants() {
    return Stream.of(Mutant.values())
        .filter(it -> it != Mutant.NONE && !it.profile.isScripted())
        .toList();
  }

  /** Returns the exit code. It saves after each mutant, so it may be interrupted. */
  static int rewrite(List<String> names, PrintStream out) throws UsageException {
    List<Mutant> chosen = new ArrayList<>();
    for (String name : names) {
      chosen.add(SimulatorOptions.named("mutants", name, mutants().toArray(Mutant[]::new)));
    }
    MutantSeeds known = new MutantSeeds();
    int exitCode = 0;
    for (Mutant mutant : chosen.isEmpty() ? mutants() : chosen) {
      String name = CoverageCounters.title(mutant);
      SimulationResult found = known.find(mutant);
      if (found == null) {
        out.printf("%s: NOT FOUND in %s seeds%n", name, LIMIT);
        exitCode = 1;
      } else if (run(found.seed(), mutant.profile, Mutant.NONE).isViolation()) {
        out.printf(
            "%s: seed %s of %s has a VIOLATION without it%n",
            name, found.seed(), CoverageCounters.title(mutant.profile));
        exitCode = 1;
      } else {
        out.printf(
            "%s: seed %s, invariant %s%n", name, found.seed(), found.violation().invariant());
        known.save(name, found.seed());
      }
    }
    return exitCode;
  }

  /** Null if no seed up to the limit finds it. */
  SimulationResult find(Mutant mutant) {
    long hint = seeds.getOrDefault(CoverageCounters.title(mutant), 1L);
    SimulationResult outcome = run(hint, mutant.profile, mutant);
    for (long seed = 1; seed <= LIMIT && !outcome.isViolation(); seed++) {
      outcome = seed == hint ? outcome : run(seed, mutant.profile, mutant);
    }
    return outcome.isViolation() ? outcome : null;
  }

  private static SimulationResult run(long seed, SimulationProfile profile, Mutant mutant) {
    SimulatorOptions options =
        new SimulatorOptions(SimulatorOptions.Task.RUN, seed, seed, profile, mutant, null, false);
    return SimulationResult.of(seed, options, Simulation.FaultFilter.ALL, null);
  }

  private void save(String mutant, long seed) {
    seeds.put(mutant, seed);
    seeds.keySet().retainAll(mutants().stream().map(CoverageCounters::title).toList());
    List<String> lines = new ArrayList<>(List.of("# Written by: bin/tidemark simulate mutants"));
    seeds.forEach((name, found) -> lines.add(name + " " + found));
    try {
      Files.write(file, lines);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
