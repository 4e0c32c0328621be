package io.tidemark.bench.limits;

/** A large state. Each method throws when an answer is wrong or missing. */
public interface LargeStateScenario {
  void fill() throws Exception;

  void check() throws Exception;

  /** Runs last, when the heap after the restart is measured. It may use the state up. */
  default void finish() throws Exception {}
}
