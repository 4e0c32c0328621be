package io.tidemark.simulation.engine;

import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;

/**
 * The event queue that drives a simulation. Time is virtual: the simulation jumps straight to the
 * next event instead of waiting for it. Events with the same time run in the order in which they
 * were added, which keeps runs deterministic.
 */
public final class VirtualTimeScheduler {

  /** What kind of thing happens, for the trace. */
  public enum Kind {
    DELIVERY,
    TIMER,
    DISK,
    LOCAL,
    CLIENT,
    FAULT
  }

  /**
   * An action that is scheduled for a point in virtual time.
   *
   * @param timeNanos the time in nanoseconds
   * @param node the node's ID, or 0 for an event outside the nodes
   * @param description the description for the trace
   * @param isStillNeeded returns false if the event has been cancelled; may be null
   */
  public record Event(
      long timeNanos,
      long order,
      Kind kind,
      int node,
      Object description,
      Runnable action,
      BooleanSupplier isStillNeeded)
      implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return timeNanos != other.timeNanos
          ? Long.compare(timeNanos, other.timeNanos)
          : Long.compare(order, other.order);
    }
  }

  private final PriorityQueue<Event> events = new PriorityQueue<>(256);
  private long order;

  public void add(long timeNanos, Kind kind, int node, Object description, Runnable action) {
    add(timeNanos, kind, node, description, action, null);
  }

  public void add(
      long timeNanos,
      Kind kind,
      int node,
      Object description,
      Runnable action,
      BooleanSupplier isStillNeeded) {
    events.add(new Event(timeNanos, order++, kind, node, description, action, isStillNeeded));
  }

  /** Returns whether an event of this kind is scheduled and has not been cancelled. */
  public boolean hasPending(Kind kind) {
    return events.stream()
        .anyMatch(
            event ->
                event.kind() == kind
                    && (event.isStillNeeded() == null || event.isStillNeeded().getAsBoolean()));
  }

  /** Returns the time of the next event, or {@code Long.MAX_VALUE} if there is none. */
  public long nextEventTime() {
    Event next = poll();
    if (next == null) {
      return Long.MAX_VALUE;
    }
    events.add(next);
    return next.timeNanos();
  }

  /** Removes and returns the next event that has not been cancelled, or null if there is none. */
  public Event poll() {
    Event next = events.poll();
    while (next != null && next.isStillNeeded() != null && !next.isStillNeeded().getAsBoolean()) {
      next = events.poll();
    }
    return next;
  }
}
