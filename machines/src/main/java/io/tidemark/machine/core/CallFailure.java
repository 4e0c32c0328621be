package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import java.nio.ByteBuffer;
import java.util.function.Supplier;

/** A call or a record has failed. That concerns only its machine (M14, M15). */
final class CallFailure extends RuntimeException {
  final ErrorCode error;

  CallFailure(ErrorCode error, String reason) {
    super(reason, null, false, false);
    this.error = error;
  }

  /** Runs the application's code. Akka would end the JVM for some of these errors. */
  static <T> T guarded(Supplier<T> code) {
    try {
      return code.get();
    } catch (CallFailure e) {
      throw e;
    } catch (Exception | AssertionError | LinkageError | StackOverflowError e) {
      StackTraceElement[] trace = e.getStackTrace();
      throw new CallFailure(
          ErrorCode.HANDLER_FAILED, e + (trace.length == 0 ? "" : " at " + trace[0]));
    }
  }

  static void requireFits(long bytes, int maxBytes, String what) {
    if (bytes > maxBytes) {
      throw new CallFailure(
          ErrorCode.MESSAGE_TOO_LARGE,
          "%s: %d bytes; allowed: %d".formatted(what, bytes, maxBytes));
    }
  }

  ByteBuffer reply() {
    return MachineReply.failed(error, getMessage());
  }
}
