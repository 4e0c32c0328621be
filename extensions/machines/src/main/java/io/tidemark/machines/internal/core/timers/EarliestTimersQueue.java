package io.tidemark.machines.internal.core.timers;

import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the next timer that is due without keeping all of a partition's timers sorted, which would
 * take too much memory. It holds only a bounded number of the earliest timers, and refills itself
 * by scanning the unsorted timer index when it runs empty.
 */
final class EarliestTimersQueue {
  private final Consumer<Consumer<TimerIndexEntry>> forEachTimer;
  private final IntSupplier capacity;
  private final NavigableSet<TimerIndexEntry> earliest = new TreeSet<>();

  /**
   * The boundary of the sorted timers. Invariant: {@link #earliest} holds exactly the timers that
   * sort before this entry, or all timers if this is null.
   */
  private @Nullable TimerIndexEntry horizon = new TimerIndexEntry(Long.MIN_VALUE, -1);

  /**
   * Creates a queue that is filled when it is first read.
   *
   * @param forEachTimer passes each timer that belongs to this queue to a visitor
   */
  EarliestTimersQueue(Consumer<Consumer<TimerIndexEntry>> forEachTimer, IntSupplier capacity) {
    this.forEachTimer = forEachTimer;
    this.capacity = capacity;
  }

  /**
   * Adds a timer if it is among the earliest. A later timer is found when the queue is refilled.
   */
  void add(TimerIndexEntry indexEntry) {
    if (horizon == null || indexEntry.compareTo(horizon) < 0) {
      earliest.add(indexEntry);
      if (earliest.size() > capacity.getAsInt()) {
        horizon = earliest.pollLast();
      }
    }
  }

  void remove(TimerIndexEntry indexEntry) {
    earliest.remove(indexEntry);
  }

  /** Returns the earliest timer, or null if there are no timers. */
  @Nullable TimerIndexEntry first() {
    if (earliest.isEmpty() && horizon != null) {
      horizon = null;
      forEachTimer.accept(this::add);
    }
    return earliest.isEmpty() ? null : earliest.first();
  }
}
