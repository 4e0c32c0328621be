package io.tidemark.internal.coordinator;

/**
 * A state change that a coordinator, for example of consumer groups or transactions, stores in its
 * partition of an internal topic, so that its successor can rebuild the state after a failover.
 */
public interface CoordinatorRecord {
  /**
   * Returns the leader epoch in which the record was created. A record that was appended in another
   * epoch is based on outdated state, and is skipped during replay.
   */
  int epoch();

  /** Returns an upper bound on the record's size in the log. */
  int estimatedBytes();
}
