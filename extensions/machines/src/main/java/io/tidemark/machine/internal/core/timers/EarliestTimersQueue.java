package io.tidemark.machine.internal.core.timers;

import org.jspecify.annotations.Nullable;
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
   * The boundary of the sorted timers. Invariant: {@link #earliest} holds exactly the timers that sort before this entry, or all
   * timers if this is null.
   */
  private @Nullable TimerIndexEntry horizon = new TimerIndexEntry(Long.MIN_VALUE, -1);

  /**
   * Creates a queue that is filled when it is first read.
   *
   * @param all passes each timer that belongs to this queue to a visitor
   */
  EarliestTimersQueue(Consumer<Consumer<TimerIndexEntry>> all, IntSupplier capacity) {
    this.all = all;
    this.capacity = capacity;
  }

  /** Adds a timer if it is among the earliest. A later timer is found when the queue is refilled. */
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
  @Nullable TimerIndexEntry first() {
    if (earliest.isEmpty() && horizon != null) {
      horizon = null;
      all.accept(this::add);
    }
    return earliest.isEmpty() ? null : earliest.first();
  }
}
