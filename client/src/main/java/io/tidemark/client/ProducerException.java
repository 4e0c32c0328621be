package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/** A record was not acknowledged, and the producer no longer tries. */
public sealed class ProducerException extends TidemarkException permits BufferExhaustedException {

  private final String topic;
  private final int partition;
  private final boolean mayBeWritten;

  ProducerException(
      ErrorCode error, String topic, int partition, boolean mayBeWritten, String reason) {
    super(
        error,
        "%s: a record for %s was not acknowledged: %s; it %s"
            .formatted(
                error,
                partition < 0 ? "topic " + topic : topic + "-" + partition,
                reason,
                mayBeWritten ? "may have been written" : "was not written"));

    this.topic = topic;
    this.partition = partition;
    this.mayBeWritten = mayBeWritten;
  }

  public String topic() {
    return topic;
  }

  /** −1 when no partition had been chosen. */
  public int partition() {
    return partition;
  }

  /** Returns whether the result is unknown. If so, sending the record again may write it twice. */
  public boolean mayBeWritten() {
    return mayBeWritten;
  }
}
