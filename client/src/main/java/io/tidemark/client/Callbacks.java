package io.tidemark.client;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the application's callbacks. */
final class Callbacks {
  private static final Logger LOG = LoggerFactory.getLogger(LoggerNames.PRODUCER);

  private Callbacks() {}

  /** Catches any exception of the callback. */
  static void tell(
      SendCallback callback, @Nullable RecordMetadata written, @Nullable Throwable failure) {
    try {
      callback.onCompletion(written, failure);
    } catch (Throwable e) {
      // Catches everything, as futures do with their stages, because this thread has other work
      // to do.
      String outcome = String.valueOf(failure == null ? written : failure);
      LOG.error(
          "a send callback threw an exception for the result {}; the producer continues",
          outcome,
          e);
    }
  }
}
