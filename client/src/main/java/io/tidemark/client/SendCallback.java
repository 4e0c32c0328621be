package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/** Receives the result of a send. One callback can serve many records. */
@FunctionalInterface
public interface SendCallback {

  /**
   * While it blocks, the later callbacks of its producer and topic wait. So do that producer's
   * flushes, transactions and its close: never wait for those here.
   *
   * @param written null when the record failed
   * @param failure null when the record was written; otherwise a {@link ProducerException} or a
   *     {@link io.tidemark.serialization.SerializationException}
   */
  void onCompletion(@Nullable RecordMetadata written, @Nullable Throwable failure);
}
