package io.tidemark.memory;

/** The state of a built-in machine that can fill up. */
public interface Limited {
  Limit limit();

  /** From 0 to 1. */
  double usedRatio();
}
