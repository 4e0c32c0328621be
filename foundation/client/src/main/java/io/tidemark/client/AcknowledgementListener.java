package io.tidemark.client;

import org.jspecify.annotations.Nullable;

/**
 * Receives a record's result directly on the thread of the producer's actor. A stream's stage only
 * passes the result on, so it does not need the thread pool that protects that actor from the
 * callbacks of applications.
 */
interface AcknowledgementListener {
  /**
   * Is called exactly once for each accepted record, with exactly one argument that is not null. It
   * must neither block nor throw.
   */
  void handleResult(@Nullable RecordMetadata written, @Nullable Throwable failure);
}
