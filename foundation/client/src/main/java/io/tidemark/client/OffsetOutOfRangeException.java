package io.tidemark.client;

import io.tidemark.client.internal.core.consumer.ReaderEffect;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * The log does not have the requested offset, or no longer has it. This includes a position from
 * another cluster, whose leader epoch this partition has never reached.
 *
 * <p>The error code is {@link ErrorCode#OFFSET_OUT_OF_RANGE}.
 */
public final class OffsetOutOfRangeException extends TidemarkException {
  private final long offset;
  private final boolean hasForeignEpoch;

  OffsetOutOfRangeException(String topic, int partition, long offset) {
    super(
        ErrorCode.OFFSET_OUT_OF_RANGE,
        "%s-%s has no offset %s; find the available range with earliest() and latest(), and continue there"
            .formatted(topic, partition, offset));
    this.offset = offset;
    this.hasForeignEpoch = false;
  }

  OffsetOutOfRangeException(String topic, int partition, ReaderEffect.ForeignOffset position) {
    super(
        ErrorCode.OFFSET_OUT_OF_RANGE,
        "%s-%s has never reached leader epoch %s, so offset %s probably comes from another cluster; reset the group's offset or the position that you have stored"
            .formatted(topic, partition, position.lastEpoch(), position.offset()));
    this.offset = position.offset();
    this.hasForeignEpoch = true;
  }

  /** Creates a copy of an exception with a message that says more. */
  OffsetOutOfRangeException(OffsetOutOfRangeException original, String message) {
    super(ErrorCode.OFFSET_OUT_OF_RANGE, message);
    this.offset = original.offset;
    this.hasForeignEpoch = original.hasForeignEpoch;
  }

  /** Returns whether the position has a leader epoch that the partition has never reached. */
  boolean hasForeignEpoch() {
    return hasForeignEpoch;
  }

  /** Returns the requested offset, which is not in the log. */
  public long offset() {
    return offset;
  }
}
