package io.tidemark.serialization;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;
import java.util.Locale;

/**
 * A key or value cannot be serialized, or its bytes cannot be deserialized.
 *
 * <p>The error code is {@link ErrorCode#SERIALIZATION_FAILED}.
 */
public final class SerializationException extends TidemarkException {
  private final RecordPart part;
  private final String topic;
  private final int partition;
  private final long offset;

  /**
   * @param partition −1 when no partition was chosen
   * @param offset −1 for a record that is not written yet
   */
  public SerializationException(
      RecordPart part, String topic, int partition, long offset, Throwable cause) {
    super(
        ErrorCode.SERIALIZATION_FAILED,
        "the %s of a record %s cannot be %s: %s"
            .formatted(
                part.name().toLowerCase(Locale.ROOT),
                place(topic, partition, offset),
                offset < 0 ? "serialized" : "deserialized",
                cause.toString().lines().findFirst().orElse("")),
        cause);
    this.part = part;
    this.topic = topic;
    this.partition = partition;
    this.offset = offset;
  }

  private static String place(String topic, int partition, long offset) {
    String where = partition < 0 ? "topic " + topic : topic + "-" + partition;
    return offset < 0 ? "for " + where : "of " + where + " at offset " + offset;
  }

  /** Whether the key or the value failed. */
  public RecordPart part() {
    return part;
  }

  public String topic() {
    return topic;
  }

  /** −1 when no partition had been chosen. */
  public int partition() {
    return partition;
  }

  /** −1 for a record that is not written yet. */
  public long offset() {
    return offset;
  }
}
