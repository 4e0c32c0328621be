package io.tidemark.common;

/**
 * Reports that an operation on the replicated journal has failed, such as an entity's write or
 * recovery, or a query. After {@link ErrorCode#REQUEST_TIMED_OUT}, it is unknown whether a write
 * was stored.
 *
 * <p>Expect these error codes:
 *
 * <ul>
 *   <li>Conflicts with another writer: {@link ErrorCode#OUT_OF_ORDER_SEQUENCE_NUMBER}, {@link
 *       ErrorCode#CONCURRENT_MODIFICATION}
 *   <li>Missing or damaged data: {@link ErrorCode#EVENTS_DELETED}, {@link
 *       ErrorCode#SNAPSHOT_NOT_FOUND}, {@link ErrorCode#OFFSET_OUT_OF_RANGE}, {@link
 *       ErrorCode#CORRUPT_MESSAGE}, {@link ErrorCode#KAFKA_STORAGE_ERROR}
 *   <li>Mistakes in the application: {@link ErrorCode#SERIALIZATION_FAILED}, {@link
 *       ErrorCode#HANDLER_FAILED}, {@link ErrorCode#INVALID_REQUEST}, {@link
 *       ErrorCode#INVALID_CONFIG}, {@link ErrorCode#INVALID_PARTITIONS}
 *   <li>Limits: {@link ErrorCode#MESSAGE_TOO_LARGE}, {@link ErrorCode#DISK_FULL}, {@link
 *       ErrorCode#MEMORY_FULL}, {@link ErrorCode#OVERLOADED}
 *   <li>No result: {@link ErrorCode#REQUEST_TIMED_OUT}, {@link ErrorCode#SESSION_EXPIRED}, {@link
 *       ErrorCode#CLIENT_CLOSED}, {@link ErrorCode#UNKNOWN_SERVER_ERROR}
 * </ul>
 */
public final class JournalException extends TidemarkException {
  /** Creates an exception with an error code and a message for the operator. */
  public JournalException(ErrorCode error, String message) {
    super(error, message);
  }

  /** Creates an exception that also has an underlying cause. */
  public JournalException(ErrorCode error, String message, Throwable cause) {
    super(error, message, cause);
  }
}
