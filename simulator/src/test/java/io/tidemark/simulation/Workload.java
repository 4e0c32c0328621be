package io.tidemark.simulation;

import io.tidemark.simulation.engine.SeededRandom;

/** Something that users or operators do with a cluster, and the checks of its results. */
interface Workload {
  /** It works until the faults end. */
  default void start(SeededRandom random) {}

  /** Checks what a step has changed. */
  default void stepped() {}

  /** What it still waits for after the faults; null for nothing. */
  default String missing() {
    return null;
  }

  /** All processes have ended for a forced recovery, which may lose committed records. */
  default void quorumRecovered() {}

  /** Runs the cluster until some new work has succeeded. */
  default void probe() {}

  /** Its last checks, which may run the cluster further. */
  default void atRest() {}
}
