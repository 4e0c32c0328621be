package io.tidemark.internal.memory;

/** The state of a built-in machine that can fill up. */
public interface CapacityLimited {
  CapacityLimit limit();

  /** From 0 to 1. */
  double usedRatio();
}
