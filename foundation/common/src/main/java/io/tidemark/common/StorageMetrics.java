package io.tidemark.common;

/**
 * Lets an application monitor the local journal, which stores replicas' logs and the events of
 * local persistent actors on the node's disk. Each method is called on the thread that did the
 * reported work. Implementations must be thread-safe and must not block.
 *
 * <p>To receive these events, implement this interface with a public constructor without arguments,
 * and set {@code tidemark.storage.metrics} to the class's name. {@code TidemarkStorage.metrics()}
 * has the statistics that the storage collects itself.
 */
public interface StorageMetrics {

  /** Ignores all events. */
  StorageMetrics NONE = new StorageMetrics() {};

  /**
   * Called when a group commit, which writes several entries together, has finished.
   *
   * @param entries the number of entries, at least 1
   * @param bytes the total size of the entries
   * @param flushNanos the duration of the flush in nanoseconds, or 0 if there was none, as with the
   *     flush policy {@code os}
   */
  default void committed(int entries, long bytes, long flushNanos) {}

  /**
   * Called when a log has been opened.
   *
   * @param persistenceId identifies the log
   * @param durationNanos the duration of the recovery in nanoseconds
   * @param bytesScanned the number of bytes that were read and checked
   */
  default void recovered(String persistenceId, long durationNanos, long bytesScanned) {}

  /**
   * Called when the number of segments in open logs changes.
   *
   * @param delta the change, which is negative for a decrease
   */
  default void segments(int delta) {}
}
