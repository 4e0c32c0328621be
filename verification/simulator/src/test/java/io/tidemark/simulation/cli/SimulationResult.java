package io.tidemark.simulation.cli;

import static io.tidemark.simulation.engine.ClusterInvariant.NO_UNEXPECTED_EXCEPTION;

import io.tidemark.internal.invariant.InvariantError;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.Simulation.FaultFilter;
import io.tidemark.simulation.Simulation.Setup;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.engine.EventTrace;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.plan.PlannedFault;
import io.tidemark.simulation.plan.WorkloadAndFaultMix;
import java.util.List;
import java.util.function.Consumer;

/**
 * The outcome of simulating one seed, with what is needed to report and reproduce a failure.
 *
 * @param hash a hash of all events, which is equal for identical runs
 * @param violation the violated invariant; null if the run passed
 * @param plan the planned faults
 * @param last the last events before the violation
 */
record SimulationResult(
    long seed,
    WorkloadAndFaultMix mix,
    long steps,
    long hash,
    long virtualNanos,
    InvariantViolation violation,
    List<PlannedFault> plan,
    List<String> last) {

  static SimulationResult of(
      long seed, SimulatorOptions options, FaultFilter faults, Consumer<String> live) {
    return of(seed, options, faults, live, new CoverageCounters());
  }

  static SimulationResult of(
      long seed,
      SimulatorOptions options,
      FaultFilter faults,
      Consumer<String> live,
      CoverageCounters coverage) {
    Setup setup = new Setup(seed, options.profile(), faults, live);
    Simulation simulation = new Simulation(setup, coverage);
    InvariantViolation violation = null;
    try {
      simulation.run();
    } catch (InvariantViolation found) {
      violation = found;
    } catch (RuntimeException | InvariantError e) {
      violation = new InvariantViolation(NO_UNEXPECTED_EXCEPTION, "a check threw " + e, e);
    }
    EventTrace trace = simulation.trace;
    return new SimulationResult(
        seed,
        simulation.mix,
        trace.steps(),
        trace.hash(),
        simulation.now,
        violation,
        simulation.faults.plan(),
        violation == null ? List.of() : trace.last());
  }

  boolean isViolation() {
    return violation != null;
  }
}
