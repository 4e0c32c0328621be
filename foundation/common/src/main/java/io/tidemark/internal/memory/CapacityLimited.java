package io.tidemark.internal.memory;

/**
 * Implemented by the state of a built-in replicated state machine that has a fixed capacity, such
 * as a lock with its queue of waiting clients. The runtime uses it to report in the node's metrics
 * how close the state is to its {@link CapacityLimit}.
 */
public interface CapacityLimited {
  CapacityLimit limit();

  /** Returns the fraction of the capacity that is in use, from 0 to 1. */
  double usedRatio();
}
