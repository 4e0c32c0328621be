package io.tidemark.machine;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/** A call to a machine has failed. Check {@link #isOutcomeUnknown} before you repeat a command. */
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
