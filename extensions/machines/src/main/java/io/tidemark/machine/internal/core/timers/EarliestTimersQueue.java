package io.tidemark.machine.internal.core.timers;

import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * Finds the next timer that is due without keeping all of a partition's timers sorted, which would
 * take too much memory. It holds only a bounded number of the earliest timers, and refills itself
 * by scanning the unsorted timer index when it runs empty.
 */
final class EarliestTimersQueue {
  private final Consumer<Consumer<TimerIndexEntry>> all;
  private final IntSupplier capacity;
  private final NavigableSet<TimerIndexEntry> earliest = new TreeSet<>();

  /**
   * Invariant: {@link #earliest} holds exactly the timers that sort before this entry, or all
   * timers if this is null.
   */
  private TimerIndexEntry horizon = new TimerIndexEntry(Long.MIN_VALUE, -1);

  /**
   * @param all visits each timer of this queue
   */
  EarliestTimersQueue(Consumer<Consumer<TimerIndexEntry>> all, IntSupplier capacity) {
    this.all = all;
    this.capacity = capacity;
  }

  void add(TimerIndexEntry due) {
    if (horizon == null || due.compareTo(horizon) < 0) {
      earliest.add(due);
      if (earliest.size() > capacity.getAsInt()) {
        horizon = earliest.pollLast();
      }
    }
  }

  void remove(TimerIndexEntry due) {
    earliest.remove(due);
  }

  /** Returns the earliest timer, or null if there are no timers. */
  TimerIndexEntry first() {
    if (earliest.isEmpty() && horizon != null) {
      horizon = null;
      all.accept(this::add);
    }
    return earliest.isEmpty() ? null : earliest.first();
  }
}
