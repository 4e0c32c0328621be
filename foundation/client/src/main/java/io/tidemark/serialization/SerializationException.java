package io.tidemark.serialization;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;
import io.tidemark.internal.text.Redaction;
import java.util.Locale;

/**
 * A key or value cannot be serialized, or its bytes cannot be deserialized.
 *
 * <p>Exceptions end up in logs, and a parser's message can quote the record. The message and {@link
 * #getCause} therefore have only the position, and the classes and stack traces of the failures.
 * {@link #unredactedCause} has everything.
 *
 * <p>The error code is {@link ErrorCode#SERIALIZATION_FAILED}.
 */
public final class SerializationException extends TidemarkException {
  private final RecordPart part;
  private final String topic;
  private final int partition;
  private final long offset;
  private final Throwable unredactedCause;

  /**
   * Creates an exception for the record at the given position.
   *
   * @param partition the partition number, or -1 if none was chosen yet
   * @param offset the record's offset, or -1 if the record was being serialized
   */
  public SerializationException(
      RecordPart part, String topic, int partition, long offset, Throwable cause) {
    super(
        ErrorCode.SERIALIZATION_FAILED,
        "the %s of a record %s cannot be %s: %s"
            .formatted(
                part.name().toLowerCase(Locale.ROOT),
                describePosition(topic, partition, offset),
                offset < 0 ? "serialized" : "deserialized",
                Redaction.describe(cause)),
        Redaction.redact(cause));
    this.unredactedCause = cause;
    this.part = part;
    this.topic = topic;
    this.partition = partition;
    this.offset = offset;
  }

  private static String describePosition(String topic, int partition, long offset) {
    String location = partition < 0 ? "topic " + topic : topic + "-" + partition;
    return offset < 0 ? "for " + location : "of " + location + " at offset " + offset;
  }

  /**
   * Returns what the serializer or deserializer has thrown. Its message may contain the record's
   * contents, so log it only where those may appear.
   */
  public Throwable unredactedCause() {
    return unredactedCause;
  }

  /** Returns whether the key or the value failed. */
  public RecordPart part() {
    return part;
  }

  /** Returns the record's topic. */
  public String topic() {
    return topic;
  }

  /** Returns the record's partition, or -1 if the producer had not chosen one yet. */
  public int partition() {
    return partition;
  }

  /** Returns the record's offset, or -1 if the record was being serialized. */
  public long offset() {
    return offset;
  }
}
