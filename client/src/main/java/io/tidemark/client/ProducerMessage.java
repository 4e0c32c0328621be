package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/**
 * A record for {@link Producer#flow}, with a value that the application gets back with the result,
 * such as an offset to commit.
 *
 * @param passThrough null for none
 */
public record ProducerMessage<K, V, P>(ProducerRecord<K, V> record, @Nullable P passThrough) {

  /** A message whose record is written. */
  public record Result<K, V, P>(RecordMetadata metadata, ProducerMessage<K, V, P> message) {
    public @Nullable P passThrough() {
      return message.passThrough();
    }
  }
}
