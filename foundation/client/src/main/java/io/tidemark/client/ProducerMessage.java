package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/**
 * An input element of {@link Producer#flow()}.
 *
 * @param record the record to write
 * @param passThrough a value that is handed back with the result, such as an offset to commit, or
 *     null
 */
public record ProducerMessage<K, V, P>(ProducerRecord<K, V> record, @Nullable P passThrough) {

  /**
   * An output element of {@link Producer#flow()}, emitted once the record is acknowledged.
   *
   * @param metadata where the record was written
   * @param message the original message
   */
  public record Result<K, V, P>(RecordMetadata metadata, ProducerMessage<K, V, P> message) {
    /** Returns the original message's pass-through value, or null if it had none. */
    public @Nullable P passThrough() {
      return message.passThrough();
    }
  }
}
