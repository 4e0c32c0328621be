package io.tidemark.client;

import io.tidemark.client.internal.core.consumer.ReaderEffect;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * An unclean leader election removed records that had been read (KIP-320). From some offset on, the
 * partition now has different records.
 *
 * <p>The error code is {@link ErrorCode#OFFSET_OUT_OF_RANGE}.
 */
public final class LogTruncationException extends TidemarkException {
  private final long offset;
  private final long divergesAt;
  private final int lastEpoch;

  LogTruncationException(TopicPartition partition, ReaderEffect.Truncated truncation) {
    super(
        ErrorCode.OFFSET_OUT_OF_RANGE,
        "%s was read up to offset %s, but an unclean leader election has replaced its records from offset %s on"
            .formatted(partition, truncation.offset(), truncation.divergesAt()));
    this.offset = truncation.offset();
    this.divergesAt = truncation.divergesAt();
    this.lastEpoch = truncation.lastEpoch();
  }

  /** Creates a copy of an exception with a message that says more. */
  LogTruncationException(LogTruncationException original, String message) {
    super(ErrorCode.OFFSET_OUT_OF_RANGE, message);
    this.offset = original.offset;
    this.divergesAt = original.divergesAt;
    this.lastEpoch = original.lastEpoch;
  }

  /** Returns the offset that would have been read next. */
  public long offset() {
    return offset;
  }

  /** Returns the first offset whose record may differ from the record that was read. */
  public long divergesAt() {
    return divergesAt;
  }

  /**
   * Returns the leader epoch of the record before {@link #divergesAt}, or −1 if there is no such
   * record.
   */
  int lastEpoch() {
    return lastEpoch;
  }
}
