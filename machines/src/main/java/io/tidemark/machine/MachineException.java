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
   * True if the command may have run, or may still run. It never runs after a later command of the
   * same caller. False if the call changed nothing, and never will.
   */
  public boolean isOutcomeUnknown() {
    return outcomeUnknown;
  }

  /** Only its cause has a stack trace, because a refusal must cost much less than a call. */
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
