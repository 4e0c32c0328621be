package io.tidemark.internal.kafka.common;

import io.tidemark.common.ErrorCode;
import org.apache.kafka.common.protocol.Errors;

/** Tidemark's errors as Kafka's clients know them. */
public final class KafkaErrors {
  private KafkaErrors() {}

  /** Nearly all have Kafka's numbers already. */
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
