package io.tidemark.machine.core;

import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * A priority queue that holds only its earliest timers. When those are gone, it searches all timers
 * for the next ones. So most timers cost it no memory.
 */
final class DueQueue {
  private final Consumer<Consumer<Due>> all;
  private final IntSupplier capacity;
  private final NavigableSet<Due> earliest = new TreeSet<>();

  /** Invariant: {@link #earliest} has exactly the timers before this one; all, if it is null. */
  private Due horizon = new Due(Long.MIN_VALUE, -1);

  /**
   * @param all visits each timer of this queue
   */
  DueQueue(Consumer<Consumer<Due>> all, IntSupplier capacity) {
    this.all = all;
    this.capacity = capacity;
  }

  void add(Due due) {
    if (horizon == null || due.compareTo(horizon) < 0) {
      earliest.add(due);
      if (earliest.size() > capacity.getAsInt()) {
        horizon = earliest.pollLast();
      }
    }
  }

  void remove(Due due) {
    earliest.remove(due);
  }

  /** Null without timers. */
  Due first() {
    if (earliest.isEmpty() && horizon != null) {
      horizon = null;
      all.accept(this::add);
    }
    return earliest.isEmpty() ? null : earliest.first();
  }
}
