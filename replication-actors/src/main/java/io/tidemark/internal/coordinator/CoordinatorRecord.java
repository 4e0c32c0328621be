package io.tidemark.internal.coordinator;

/**
 * A state change that a coordinator, for example of consumer groups or transactions, stores in its
 * partition of an internal topic, so that its successor can rebuild the state after a failover.
 */
public interface CoordinatorRecord {
  /**
   * The leader epoch for which the record was created. It is ignored in a batch of another epoch.
   */
  int epoch();

  /** An upper estimate of its size in the log, in bytes. */
  int estimatedBytes();
}
