package io.tidemark.client;

import io.tidemark.serialization.RecordPart;
import io.tidemark.serialization.SerializationException;
import java.nio.ByteBuffer;

/**
 * Takes the place of a value in a {@link Table} if the key's latest record cannot be deserialized.
 * It is replaced and deleted like any value, so only that key fails, and only until it is written
 * again.
 *
 * <p>It keeps only the class of the deserializer's exception, whose message may quote the record.
 *
 * @param failureClass the name of the class of the exception that the deserializer threw
 */
record UnreadableRecord(RecordPart part, int partition, long offset, String failureClass)
    implements KeyFailure {
  /**
   * Takes the place of a key that cannot be deserialized. A later record with the same bytes as its
   * key, such as a tombstone, replaces the record.
   */
  record Key(ByteBuffer bytes) {}

  SerializationException toException(String topic) {
    var cause = new IllegalArgumentException("the deserializer threw " + failureClass);
    return new SerializationException(part, topic, partition, offset, cause);
  }

  @Override
  public IllegalStateException toReadFailure(String topic) {
    return new IllegalStateException(describe(topic), toException(topic));
  }

  @Override
  public String describe(String topic) {
    String problem =
        part == RecordPart.KEY
            ? "key cannot be deserialized (%s). Write a tombstone with the same bytes as its key"
            : "value cannot be deserialized (%s). Write its key again, or delete it with a tombstone";
    return ("the table of topic '%s' cannot read the record at offset %s of partition %s, whose %s,"
            + " or correct the deserializer. To leave out such records, set bad-records = skip")
        .formatted(topic, offset, partition, problem.formatted(failureClass));
  }
}
