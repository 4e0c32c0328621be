package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.COMPACTION_FINISHES;

import io.tidemark.internal.log.CompactionState;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.log.compaction.LogCompactor;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;

/**
 * Compacts a simulated replica's log by running the real {@link LogCompactor} step by step, as the
 * replica's actor does. Some steps are delayed, so that appends, truncations and crashes can happen
 * in the middle of a compaction pass.
 */
final class SimulatedCompactor {
  private final SimulatedReplica replica;

  /** The cleaner whose next step has not run yet. */
  private LogCompactor next;

  private boolean running;

  SimulatedCompactor(SimulatedReplica replica) {
    this.replica = replica;
  }

  void check() {
    Simulation sim = replica.node.sim;
    replica.node.after(
        1,
        Kind.LOCAL,
        "compaction",
        () ->
            replica.handle(
                new ReplicaInput.CheckCompaction(
                    sim.clocks.agreedTime(replica.node.broker()).reachedMs(),
                    replica.node.space,
                    sim.random.uuid())));
  }

  /**
   * Schedules the cleaner's next step. Most of its steps run within the current event, so that
   * compaction does not use up the simulation's events.
   */
  void scheduleStep(LogCompactor compactor) {
    Simulation sim = replica.node.sim;
    boolean slow = sim.random.happens(0.15);
    if (running && !slow) {
      next = compactor;
    } else {
      replica.node.after(
          slow ? sim.random.below(10 * MS) : 0,
          Kind.DISK,
          "the cleaner reads",
          () -> run(compactor));
    }
  }

  private void run(LogCompactor first) {
    if (replica.node.compactorHangsUntil > replica.node.sim.now) {
      replica.node.after(50 * MS, Kind.DISK, "the cleaner hangs", () -> run(first));
      return;
    }
    running = true;
    for (next = first; next != null && !replica.isStopped(); ) {
      LogCompactor compactor = next;
      next = null;
      replica.handle(step(compactor));
    }
    running = false;
  }

  /** Runs one step. Its input may have been deleted only if the pass has been abandoned. */
  private ReplicaInput step(LogCompactor compactor) {
    Simulation sim = replica.node.sim;
    LogState read = compactor.plan().log();
    try {
      BatchSource source = (from, limit, bytes) -> replica.log.read(read, from, limit, bytes);
      return new ReplicaInput.CompactionStepCompleted(
          compactor.step(source, sim.now / MS), null, replica.node.space);
    } catch (IllegalStateException e) {
      CompactionState.RunningPass pass = replica.log.state().compaction().runningPass();
      if (pass != null
          && pass.startSequenceNr() == read.compaction().runningPass().startSequenceNr()) {
        throw new InvariantViolation(
            COMPACTION_FINISHES, "%s cannot clean %s: %s".formatted(replica.node, replica.log, e));
      }
      return new ReplicaInput.CompactionStepCompleted(null, e.getMessage(), replica.node.space);
    }
  }
}
