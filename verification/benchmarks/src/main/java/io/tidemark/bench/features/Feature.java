package io.tidemark.bench.features;

/**
 * One side of a comparison in {@code bench features}: an operation on an input of a given size. The
 * constructor prepares the input.
 *
 * <p>Invariant: {@link #measure} throws unless the operation has produced the expected records or
 * events, so that a feature cannot be fast by being wrong.
 */
interface Feature {
  /** Performs the operation, checks its result, and returns its cost. */
  double measure(Metric metric) throws Exception;

  /** Stops and deletes whatever would disturb later measurements. */
  default void cleanUp() throws Exception {}
}
