package io.tidemark.machines.internal.core.model;

import io.tidemark.common.ErrorCode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports that a request or an event could not be processed for one state machine, for example
 * because a handler threw or a limit was reached. The runtime catches this exception and reports
 * it, so the other state machines of the partition keep running (M14, M15).
 */
public final class MachineFailure extends RuntimeException {
  public final ErrorCode error;

  /** What a replica would need in order to succeed, or null if another release would not help. */
  public final transient @Nullable RequiredCapability requiredCapability;

  /**
   * The exception that the application's code threw, followed by its causes. It is empty if there
   * was none.
   */
  public final transient List<SerializedThrowable> thrown;

  private final String reason;

  public MachineFailure(ErrorCode error, String reason) {
    this(error, reason, null, List.of());
  }

  public MachineFailure(
      ErrorCode error,
      String reason,
      @Nullable RequiredCapability requiredCapability,
      List<SerializedThrowable> thrown) {
    super(
        reason, /* cause= */ null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
    this.reason = reason;
    this.error = error;
    this.requiredCapability = requiredCapability;
    this.thrown = thrown;
  }

  /** Returns the reason for the failure, which is never null. */
  @Override
  public String getMessage() {
    return reason;
  }

  /** Converts an exception from the application's code into a failure. */
  public static MachineFailure from(Throwable e) {
    if (e instanceof MachineFailure failure) {
      return failure;
    } else if (e instanceof UnreadablePayloadException) {
      return new MachineFailure(ErrorCode.HANDLER_FAILED, String.valueOf(e.getMessage()));
    }
    List<SerializedThrowable> chain = SerializedThrowable.chainOf(e);
    String rootCause =
        chain.size() == 1 ? "" : "; caused by " + chain.get(chain.size() - 1).summary();
    return new MachineFailure(
        ErrorCode.HANDLER_FAILED, chain.get(0).summary() + rootCause, null, chain);
  }

  /**
   * Returns this failure, adding a {@link RequiredCapability} if this release of the application
   * cannot deserialize the request. The leader then looks for a replica that can.
   */
  public MachineFailure withCapabilityIfUnreadable(Payload request, MachineLogic<?> logic) {
    if (canDeserialize(logic, request)) {
      return this;
    }
    return new MachineFailure(
        error, getMessage(), new RequiredCapability.ReadRequest(request.copy()), thrown);
  }

  /** Returns whether this release of the application can deserialize a command or query. */
  public static boolean canDeserialize(MachineLogic<?> logic, Payload request) {
    return succeeds(() -> logic.decodeCall(request));
  }

  /**
   * Runs the application's code, and returns whether it produced a non-null value without throwing.
   */
  public static boolean succeeds(Supplier<?> code) {
    try {
      return runGuarded(code) != null;
    } catch (MachineFailure e) {
      return false;
    }
  }

  /**
   * Runs the application's code, and converts whatever it throws into a failure. That includes an
   * {@code OutOfMemoryError}, because one oversized array would otherwise crash every node that
   * runs the request.
   */
  public static <T> T runGuarded(Supplier<T> code) {
    try {
      return code.get();
    } catch (Throwable e) {
      throw from(e);
    }
  }

  /**
   * Runs a parser over bytes from a client, and converts an {@link IllegalArgumentException} into
   * an {@code INVALID_REQUEST} failure.
   */
  public static <T> T parseRequest(Supplier<T> parser) {
    try {
      return parser.get();
    } catch (IllegalArgumentException e) {
      throw new MachineFailure(ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Throws a {@code MESSAGE_TOO_LARGE} failure, which begins with the description, if the size
   * exceeds the maximum.
   */
  public static void requireFits(long bytes, int maxBytes, String description) {
    if (bytes > maxBytes) {
      throw new MachineFailure(
          ErrorCode.MESSAGE_TOO_LARGE,
          "%s: %s bytes; allowed: %s".formatted(description, bytes, maxBytes));
    }
  }

  /** Encodes this failure as the error reply to the client. */
  public ByteBuffer encodeReply() {
    return MachineReply.encodeFailure(error, getMessage(), thrown);
  }
}
