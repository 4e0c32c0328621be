package io.tidemark.internal.coordinator;

/** A record in the log of a {@code CoordinatorShard}. */
public interface CoordinatorRecord {
  /**
   * The leader epoch for which the record was created. It is ignored in a batch of another epoch.
   */
  int epoch();

  /** An upper estimate of its size in the log, in bytes. */
  int estimatedBytes();
}
