package io.tidemark.bench.limits;

/**
 * One kind of large state, such as a million timers, with which {@code bench limits} tests nodes
 * that have small heaps. {@link LimitsCommand} calls {@link #fill} and {@link #check}, kills and
 * restarts all nodes, and checks again. Each method throws an exception if a reply is wrong or
 * missing.
 */
public interface LargeStateScenario {
  void fill() throws Exception;

  void check() throws Exception;

  /** Runs final checks that may change the state, after the last heap measurement. */
  default void finish() throws Exception {}
}
