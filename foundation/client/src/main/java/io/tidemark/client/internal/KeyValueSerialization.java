package io.tidemark.client.internal;

import io.tidemark.internal.text.Redaction;
import io.tidemark.internal.text.RejectedValueException;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.RecordPart;
import io.tidemark.serialization.SerializationException;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Serializes and deserializes a record's key or value. Null stays null, and any exception becomes a
 * {@link SerializationException} with the record's position. An {@link Error} in a deserializer
 * becomes an {@link IllegalStateException} instead, so that the consumer does not skip the record
 * as malformed.
 */
public final class KeyValueSerialization {
  private KeyValueSerialization() {}

  /**
   * Serializes a key or value, or returns null if there is none.
   *
   * @param partition −1 when no partition was chosen
   * @throws SerializationException with the serializer's exception as its unredacted cause
   */
  public static <T> @Nullable ByteBuffer serialize(
      RecordPart part,
      Serializer<? super T> serializer,
      String topic,
      int partition,
      @Nullable T data) {
    if (data == null) {
      return null;
    }
    try {
      ByteBuffer bytes = serializer.serialize(topic, data);
      if (bytes == null) {
        throw new RejectedValueException("the serializer returned null");
      }
      return bytes;
    } catch (Throwable e) {
      throw new SerializationException(part, topic, partition, -1, e);
    }
  }

  /**
   * Deserializes a key or value, or returns null if there is none.
   *
   * @param data the serialized bytes, whose position the deserializer may change
   * @throws SerializationException with the deserializer's exception as its unredacted cause
   */
  public static <T> @Nullable T deserialize(
      RecordPart part,
      Deserializer<? extends T> deserializer,
      String topic,
      int partition,
      long offset,
      @Nullable ByteBuffer data) {
    if (data == null) {
      return null;
    }
    try {
      return deserializer.deserialize(topic, data);
    } catch (Exception e) {
      throw new SerializationException(part, topic, partition, offset, e);
    } catch (Throwable e) {
      // A missing class or a full heap does not show that the record is bad, so nobody may skip it.
      throw new IllegalStateException(
          "the deserializer has failed at offset %s of %s-%s: %s"
              .formatted(offset, topic, partition, Redaction.describe(e)),
          Redaction.redact(e));
    }
  }
}
