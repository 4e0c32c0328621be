package io.tidemark.controller;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.ControllerResponse.Failed;
import io.tidemark.protocol.Faults;

/** Creates the answer to a rejected request, which has changed nothing. */
public final class Refusal {
  private Refusal() {}

  /**
   * @param message what failed, for which object, and what to do; a format for {@link
   *     String#format}
   */
  public static Failed refuse(ErrorCode error, String message, Object... arguments) {
    return new Failed(error, message.formatted(arguments));
  }

  /** For a request whose decision has thrown. */
  public static Failed after(RuntimeException fault) {
    return new Failed(Faults.ERROR, Faults.reasonOf(fault));
  }
}
