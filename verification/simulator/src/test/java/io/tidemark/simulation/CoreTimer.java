package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.US;

import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;

/**
 * Runs an action in virtual time when a simulated node's clock reaches a deadline. Tidemark's
 * decision-making classes (cores) have no timers and only report their next deadline, so this class
 * takes the place of their actor's timer. Only the earliest pending deadline is kept.
 */
final class CoreTimer {
  private static final long SOONEST = 100 * US;

  private final SimulatedNode node;
  private final Object what;
  private final Runnable action;
  private long due = Long.MAX_VALUE;

  CoreTimer(SimulatedNode node, Object what, Runnable action) {
    this.node = node;
    this.what = what;
    this.action = action;
  }

  void set(long deadline) {
    if (deadline == Long.MAX_VALUE) {
      return;
    }
    long at = Math.max(node.sim.now + SOONEST, node.worldTime(deadline));
    if (at >= due && due > node.sim.now) {
      return;
    }
    due = at;
    node.after(
        at - node.sim.now,
        Kind.TIMER,
        what,
        () -> {
          due = Long.MAX_VALUE;
          action.run();
        },
        () -> due == at);
  }
}
