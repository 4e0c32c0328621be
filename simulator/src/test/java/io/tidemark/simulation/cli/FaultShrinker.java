package io.tidemark.simulation.cli;

import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.plan.PlannedFault;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/** Leaves out faults as long as the same invariant is still violated (delta debugging). */
final class FaultShrinker {
  private static final int MAX_RUNS = 300;

  /**
   * @param faults the indices of those that are left
   * @param outcome of the run with only those
   */
  record Shrunk(List<Integer> faults, SimulationResult outcome, int runs) {}

  private final SimulatorOptions options;
  private final long seed;
  private int runs;

  FaultShrinker(SimulatorOptions options, long seed) {
    this.options = options;
    this.seed = seed;
  }

  /** Null when there is nothing to shrink: the seed violates nothing. */
  Shrunk shrink() {
    SimulationResult outcome = SimulationResult.of(seed, options, Simulation.FaultFilter.ALL, null);
    if (!outcome.isViolation()) {
      return null;
    }
    String invariant = outcome.violation().invariant();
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
        if (without.isViolation() && without.violation().invariant().equals(invariant)) {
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
