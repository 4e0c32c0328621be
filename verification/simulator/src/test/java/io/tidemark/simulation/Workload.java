package io.tidemark.simulation;

import io.tidemark.simulation.engine.SeededRandom;
import java.util.function.Predicate;

/**
 * An activity of applications or operators in a simulation, such as producing records or upgrading
 * nodes, together with the checks of its results. {@link Simulation} starts each workload before
 * the faults begin. After they end, it waits until nothing is {@link #describePending}, and then
 * calls {@link #probe} and {@link #checkAfterRecovery}.
 */
interface Workload {
  /** Starts the activity, which continues until fault injection ends. */
  default void start(SeededRandom random) {}

  /** Checks what a step has changed. */
  default void checkStep() {}

  /** Describes what the workload still waits for after the faults, or returns null. */
  default String describePending() {
    return null;
  }

  /** Announces a forced recovery or an unclean election, which may lose records of these topics. */
  default void recordsMayBeLost(Predicate<String> topics) {}

  /** Runs the cluster until some new work has succeeded. */
  default void probe() {}

  /** Makes the final checks after the cluster has recovered. It may run further steps. */
  default void checkAfterRecovery() {}
}
