package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;

/** A call or a record has failed. That concerns only its machine (M14, M15). */
final class CallFailure extends RuntimeException {
  final ErrorCode error;

  /** What this replica lacks for the call; null if it would fail on each one. */
  final transient Need need;

  final transient List<Thrown> thrown;

  CallFailure(ErrorCode error, String reason) {
    this(error, reason, null, List.of());
  }

  CallFailure(ErrorCode error, String reason, Need need, List<Thrown> thrown) {
    super(reason, null, false, false);
    this.error = error;
    this.need = need;
    this.thrown = thrown;
  }

  /** For what the application's code has thrown. */
  static CallFailure from(Throwable e) {
    if (e instanceof CallFailure it) {
      return it;
    } else if (e instanceof UnreadableException) {
      return new CallFailure(ErrorCode.HANDLER_FAILED, e.getMessage());
    }
    List<Thrown> chain = Thrown.chainOf(e);
    String root = chain.size() == 1 ? "" : "; caused by " + chain.get(chain.size() - 1).summary();
    return new CallFailure(ErrorCode.HANDLER_FAILED, chain.get(0).summary() + root, null, chain);
  }

  /** The same failure of a command or a query. It has a need if this code cannot read that. */
  CallFailure of(Payload call, MachineLogic<?> logic) {
    return canRead(logic, call)
        ? this
        : new CallFailure(error, getMessage(), new Need.Call(call.copy()), thrown);
  }

  static boolean canRead(MachineLogic<?> logic, Payload call) {
    return succeeds(() -> logic.decodeCall(call));
  }

  static boolean succeeds(Supplier<?> code) {
    try {
      return guarded(code) != null;
    } catch (CallFailure e) {
      return false;
    }
  }

  /**
   * Runs the application's code. It also catches an {@code OutOfMemoryError}: one oversized array
   * would otherwise end each node that gets the call.
   */
  static <T> T guarded(Supplier<T> code) {
    try {
      return code.get();
    } catch (Throwable e) {
      throw from(e);
    }
  }

  /** Reads bytes from a client, which may be invalid. */
  static <T> T parsed(Supplier<T> reading) {
    try {
      return reading.get();
    } catch (IllegalArgumentException e) {
      throw new CallFailure(ErrorCode.INVALID_REQUEST, e.getMessage());
    }
  }

  static void requireFits(long bytes, int maxBytes, String what) {
    if (bytes > maxBytes) {
      throw new CallFailure(
          ErrorCode.MESSAGE_TOO_LARGE,
          "%s: %s bytes; allowed: %s".formatted(what, bytes, maxBytes));
    }
  }

  ByteBuffer reply() {
    return MachineReply.failed(error, getMessage(), thrown);
  }
}
