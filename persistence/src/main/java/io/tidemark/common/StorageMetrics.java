package io.tidemark.common;

/**
 * Receives events about the storage on the thread that did the work. Implementations must be
 * thread-safe and must not block.
 *
 * <p>To receive these events, implement this interface with a public constructor without arguments,
 * and set {@code tidemark.storage.metrics} to the class's name. {@code TidemarkStorage.metrics()}
 * has the statistics that the storage collects itself.
 */
public interface StorageMetrics {

  /** Ignores all events. */
  StorageMetrics NONE = new StorageMetrics() {};

  /**
   * A group commit has finished, and its entries are acknowledged now.
   *
   * @param entries number of entries, at least 1
   * @param bytes size of the entries
   * @param forceNanos duration of the flush in nanoseconds; 0 when there was none, as with the
   *     flush policy {@code os}
   */
  default void committed(int entries, long bytes, long forceNanos) {}

  /**
   * A log was opened.
   *
   * @param nanos duration in nanoseconds
   * @param bytesScanned bytes that were read and checked
   */
  default void recovered(String persistenceId, long nanos, long bytesScanned) {}

  /**
   * The number of open segments has changed.
   *
   * @param delta the change; negative when there are fewer
   */
  default void segments(int delta) {}
}
