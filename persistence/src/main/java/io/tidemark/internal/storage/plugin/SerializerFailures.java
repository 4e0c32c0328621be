package io.tidemark.internal.storage.plugin;

import io.tidemark.internal.log.actor.LogSerializer;
import io.tidemark.internal.text.Redaction;
import java.nio.BufferOverflowException;

/**
 * Keeps an application's events and snapshots out of the failures that Akka logs for its actors.
 */
final class SerializerFailures {
  private SerializerFailures() {}

  /**
   * Throws a redacted failure if an application's serializer has failed. The caller rethrows any
   * other failure, whose class decides whether a log is repaired or a larger buffer is tried.
   */
  static void redactIfFromApplication(int serializerId, Exception failure) {
    if (serializerId != LogSerializer.IDENTIFIER && !(failure instanceof BufferOverflowException)) {
      throw new IllegalArgumentException(
          "the serializer %s has failed with %s; check the class's entry in akka.actor.serialization-bindings, and that its serializer can read the stored form"
              .formatted(serializerId, Redaction.describe(failure)),
          Redaction.redact(failure));
    }
  }
}
