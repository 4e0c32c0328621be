package io.tidemark.simulation.cli;

import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.engine.ClusterInvariant;
import io.tidemark.simulation.plan.PlannedFault;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * Makes a failed simulation easier to debug by finding a small subset of its faults that still
 * violates the same invariant. It repeats the run up to 300 times, leaving out first large and then
 * smaller groups of faults (delta debugging). This implements {@code simulate --shrink}.
 */
final class FaultShrinker {
  private static final int MAX_RUNS = 300;

  /**
   * The result of shrinking.
   *
   * @param faults the indices of the remaining faults
   * @param outcome the result of the run with only those faults
   */
  record Shrunk(List<Integer> faults, SimulationResult outcome, int runs) {}

  private final SimulatorOptions options;
  private final long seed;
  private int runs;

  FaultShrinker(SimulatorOptions options, long seed) {
    this.options = options;
    this.seed = seed;
  }

  /**
   * Finds a small set of faults that still causes the violation. Returns null if the seed violates
   * no invariant.
   */
  Shrunk shrink() {
    SimulationResult outcome = SimulationResult.of(seed, options, Simulation.FaultFilter.ALL, null);
    if (!outcome.isViolation()) {
      return null;
    }
    ClusterInvariant invariant = outcome.violation().invariant();
    List<Integer> left = new ArrayList<>();
    for (PlannedFault fault : outcome.plan()) {
      if (fault.step() <= outcome.steps()) {
        left.add(fault.index());
      }
    }
    int size = left.size();
    while (size >= 1 && runs < MAX_RUNS) {
      boolean smaller = false;
      for (int from = 0; from < left.size() && runs < MAX_RUNS; ) {
        List<Integer> fewer = new ArrayList<>(left);
        fewer.subList(from, Math.min(from + size, left.size())).clear();
        SimulationResult without = run(fewer);
        if (without.isViolation() && without.violation().invariant() == invariant) {
          left = fewer;
          outcome = without;
          smaller = true;
        } else {
          from += size;
        }
      }
      size = smaller && size == 1 ? 1 : size / 2;
    }
    return new Shrunk(left, outcome, runs);
  }

  private SimulationResult run(List<Integer> faults) {
    runs++;
    return SimulationResult.of(seed, options, new TreeSet<>(faults)::contains, null);
  }
}
