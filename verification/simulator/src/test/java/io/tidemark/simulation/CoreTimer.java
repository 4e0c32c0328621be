package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.US;

import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;

/**
 * Runs an action in virtual time when a simulated node's clock reaches a deadline. Tidemark's
 * decision-making classes (cores) have no timers and only report their next deadline, so this class
 * takes the place of their actor's timer. Only the earliest pending deadline is kept.
 */
final class CoreTimer {
  private static final long MIN_DELAY_NANOS = 100 * US;

  private final SimulatedNode node;
  private final Object description;
  private final Runnable action;
  private long scheduledAtNanos = Long.MAX_VALUE;

  CoreTimer(SimulatedNode node, Object description, Runnable action) {
    this.node = node;
    this.description = description;
    this.action = action;
  }

  void set(long deadline) {
    if (deadline == Long.MAX_VALUE) {
      return;
    }
    long fireAtNanos = Math.max(node.sim.now + MIN_DELAY_NANOS, node.virtualTimeOf(deadline));
    if (fireAtNanos >= scheduledAtNanos && scheduledAtNanos > node.sim.now) {
      return;
    }
    scheduledAtNanos = fireAtNanos;
    node.after(
        fireAtNanos - node.sim.now,
        Kind.TIMER,
        description,
        () -> {
          scheduledAtNanos = Long.MAX_VALUE;
          action.run();
        },
        () -> scheduledAtNanos == fireAtNanos);
  }
}
