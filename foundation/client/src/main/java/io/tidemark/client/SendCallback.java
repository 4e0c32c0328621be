package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/**
 * Is notified when a record that a {@link Producer} has sent is written or has failed. The same
 * callback instance can be passed with many records.
 */
@FunctionalInterface
public interface SendCallback {

  /**
   * Called exactly once for each record. Later callbacks for the same producer and topic wait until
   * this method returns, and so do the producer's flushes, transactions and {@code close()}.
   * Waiting for any of these here would therefore deadlock.
   *
   * @param written where the record was written, or null if it failed
   * @param failure a {@link ProducerException} or a {@link
   *     io.tidemark.serialization.SerializationException}, or null if the record was written
   */
  void onCompletion(@Nullable RecordMetadata written, @Nullable Throwable failure);
}
