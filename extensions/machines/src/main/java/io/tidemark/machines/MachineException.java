package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * A request to a state machine, such as a command or a query, has failed. Check {@link
 * #isOutcomeUnknown} before you repeat a command.
 *
 * <p>Expect these error codes:
 *
 * <ul>
 *   <li>Mistakes in the application: {@link ErrorCode#HANDLER_FAILED}, {@link
 *       ErrorCode#IDEMPOTENCY_KEY_REUSED}, {@link ErrorCode#INVALID_REQUEST}, {@link
 *       ErrorCode#INVALID_PARTITIONS}, {@link ErrorCode#TOPIC_AUTHORIZATION_FAILED}
 *   <li>Limits: {@link ErrorCode#MESSAGE_TOO_LARGE}, {@link ErrorCode#DISK_FULL}, {@link
 *       ErrorCode#MEMORY_FULL}, {@link ErrorCode#OVERLOADED}
 *   <li>Unavailable data: {@link ErrorCode#MACHINE_UNAVAILABLE}, {@link
 *       ErrorCode#OFFSET_OUT_OF_RANGE}, {@link ErrorCode#UNKNOWN_TOPIC_ID}, {@link
 *       ErrorCode#RESTORING}, {@link ErrorCode#COORDINATOR_LOAD_IN_PROGRESS} (a {@linkplain
 *       MachineType#withList list} is still being built)
 *   <li>No result: {@link ErrorCode#REQUEST_TIMED_OUT}, {@link ErrorCode#SESSION_EXPIRED}, {@link
 *       ErrorCode#CLIENT_CLOSED}
 * </ul>
 */
@ApiMayChange
public final class MachineException extends TidemarkException {
  private final boolean outcomeUnknown;

  MachineException(ErrorCode error, boolean outcomeUnknown, String message) {
    super(error, message);
    this.outcomeUnknown = outcomeUnknown;
  }

  /**
   * Returns true if the command may have run or may still run, although never after a later command
   * from the same caller. In that case, repeat it only with an idempotency key. Returns false if
   * the request has changed nothing and never will.
   */
  public boolean isOutcomeUnknown() {
    return outcomeUnknown;
  }

  /**
   * Omits the stack trace, to keep rejections cheap under overload. The cause, if any, has its own
   * stack trace.
   */
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
