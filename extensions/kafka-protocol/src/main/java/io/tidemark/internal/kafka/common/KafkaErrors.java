package io.tidemark.internal.kafka.common;

import io.tidemark.common.ErrorCode;
import org.apache.kafka.common.protocol.Errors;

/**
 * Converts Tidemark's error codes to those of Kafka's protocol. Most codes are identical. A code
 * that only Tidemark has becomes the closest Kafka error, or {@code UNKNOWN_SERVER_ERROR}.
 */
public final class KafkaErrors {
  private KafkaErrors() {}

  /** Returns the code to put into a Kafka response. */
  public static short codeOf(ErrorCode error) {
    return switch (error) {
      case DISK_FULL -> Errors.KAFKA_STORAGE_ERROR.code();
      case MEMORY_FULL -> Errors.POLICY_VIOLATION.code();
      case RESTORING, OVERLOADED -> Errors.REQUEST_TIMED_OUT.code();
      // Tidemark's other codes mean nothing to Kafka's clients, and become UNKNOWN_SERVER_ERROR.
      default -> Errors.forCode(error.code()).code();
    };
  }
}
