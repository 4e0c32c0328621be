package io.tidemark.client;

import akka.annotation.DoNotInherit;

/** The position at which a producer's record was written. */
@DoNotInherit
public interface RecordMetadata {
  /** Returns the topic's name. */
  String topic();

  /** Returns the partition number, starting at 0. */
  int partition();

  /**
   * Returns the record's offset, or -1 with {@code acks = 0}, where the broker does not report it.
   */
  long offset();
}
