package io.tidemark.serialization;

import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * A record's key or value. Serializes and deserializes it: null stays null, and any exception
 * becomes a {@link SerializationException} with the record's position.
 */
public enum RecordPart {
  KEY,
  VALUE;

  /**
   * @param partition −1 when no partition was chosen
   * @throws SerializationException with the serializer's exception as its cause
   */
  public <T> ByteBuffer serialize(Serializer<? super T> with, String topic, int partition, T data) {
    if (data == null) {
      return null;
    }
    try {
      return Objects.requireNonNull(with.serialize(topic, data), "the serializer returned null");
    } catch (Exception e) {
      throw new SerializationException(this, topic, partition, -1, e);
    }
  }

  /**
   * @param data the deserializer may change its position
   * @throws SerializationException with the deserializer's exception as its cause
   */
  public <T> T deserialize(
      Deserializer<? extends T> with, String topic, int partition, long offset, ByteBuffer data) {
    if (data == null) {
      return null;
    }
    try {
      return with.deserialize(topic, data);
    } catch (Exception e) {
      throw new SerializationException(this, topic, partition, offset, e);
    }
  }
}
