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
      case RESTORING -> Errors.REQUEST_TIMED_OUT.code();
      case SNAPSHOT_NEEDED -> Errors.UNKNOWN_SERVER_ERROR.code();
      default -> error.code();
    };
  }
}
