package io.tidemark.internal.record;

import io.tidemark.common.Header;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One record of a batch. The buffers are read-only views. They stay valid until the batch's bytes
 * are overwritten.
 *
 * @param offset its offset in the log
 * @param timestamp the producer's timestamp, or the leader's if the topic uses log append time, in
 *     milliseconds since the epoch
 * @param key null when absent, which is not the same as empty
 * @param value null when absent (a tombstone), which is not the same as empty
 * @param headers in the order in which the producer added them; never null
 */
@SuppressWarnings("JavaLangClash") // Kafka's name.
public record Record(
    long offset,
    long timestamp,
    @Nullable ByteBuffer key,
    @Nullable ByteBuffer value,
    List<Header> headers) {

  /**
   * Returns the key of a record whose format guarantees one.
   *
   * @throws IllegalStateException if the record has no key
   */
  public ByteBuffer requireKey() {
    if (key == null) {
      throw new IllegalStateException("the record at offset " + offset + " must have a key");
    }
    return key;
  }

  /**
   * Returns the value of a record whose format guarantees one.
   *
   * @throws IllegalStateException if the record has no value
   */
  public ByteBuffer requireValue() {
    if (value == null) {
      throw new IllegalStateException("the record at offset " + offset + " must have a value");
    }
    return value;
  }
}
