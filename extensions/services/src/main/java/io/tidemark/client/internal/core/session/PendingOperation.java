package io.tidemark.client.internal.core.session;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.common.ErrorCode;
import java.nio.ByteBuffer;

/**
 * Tracks the deadline and the attempts of a command or query ({@link SessionOperation}) while it
 * waits in the client. It ensures that the callback gets exactly one result, and that a failure
 * says whether the command may have run.
 */
final class PendingOperation {
  final SessionOperation operation;
  private long deadlineNanos;

  /**
   * The number of commands that were queued for the partition before this operation; 0 for a query
   * that does not wait for them.
   */
  private long precedingCommands;

  /**
   * How many attempts may have run this command. If there are any, a failure has an unknown
   * outcome.
   */
  private int attempts;

  private boolean isCompleted;

  PendingOperation(SessionOperation operation, long deadlineNanos) {
    this.operation = operation;
    this.deadlineNanos = deadlineNanos;
  }

  /** Orders this operation after the given number of commands to its partition. */
  void orderAfter(long commandCount) {
    precedingCommands = commandCount;
  }

  long precedingCommands() {
    return precedingCommands;
  }

  /** Records that this command is being sent, so that it may run. */
  void recordAttempt() {
    attempts++;
  }

  /**
   * Undoes {@link #recordAttempt} for an attempt that the leader has rejected without running the
   * command.
   */
  void retractAttempt() {
    attempts--;
  }

  void restartTimeout(long now) {
    deadlineNanos = now + operation.timeoutNanos();
  }

  boolean isCompleted() {
    return isCompleted;
  }

  void complete(ByteBuffer reply, long position) {
    if (!isCompleted) {
      isCompleted = true;
      operation.callback().onReply(reply, position);
    }
  }

  void fail(ErrorCode error, String reason) {
    if (!isCompleted) {
      isCompleted = true;
      operation.callback().onFailure(error, attempts > 0, reason);
    }
  }

  /**
   * Fails this unsent operation if admission control rejects it. Returns whether the operation has
   * a result.
   */
  boolean rejectIfOverloaded(AdmissionControl admission, int requestsAhead, long now) {
    if (!isCompleted
        && admission.shouldReject(requestsAhead, deadlineNanos, operation.timeoutNanos(), now)) {
      fail(ErrorCode.OVERLOADED, AdmissionControl.REJECTION_REASON);
    }
    return isCompleted;
  }

  /**
   * Returns the nanoseconds within which the leader must start this command, or 0 if nobody waits
   * for the reply any more.
   */
  long nanosLeftToStart(AdmissionControl admission, long now) {
    return isCompleted || operation.callback().isAbandoned()
        ? 0
        : admission.latestStartTime(deadlineNanos, operation.timeoutNanos(), now) - now;
  }

  /**
   * Fails a command that the leader has skipped. That decision is committed, so the command is
   * known never to run.
   */
  void failAsSkipped(boolean isOverload) {
    attempts = 0;
    if (isOverload) {
      fail(ErrorCode.OVERLOADED, AdmissionControl.REJECTION_REASON);
    } else {
      String reason = "the leader could not start it early enough to reply within %s ms";
      fail(
          ErrorCode.REQUEST_TIMED_OUT,
          reason.formatted(NANOSECONDS.toMillis(operation.timeoutNanos())));
    }
  }

  long waitedNanos(long now) {
    return now - deadlineNanos + operation.timeoutNanos();
  }

  /** Fails the operation if it has timed out. Returns whether the operation has a result. */
  boolean expire(long now, String lastProblem) {
    if (!isCompleted && now >= deadlineNanos) {
      fail(
          ErrorCode.REQUEST_TIMED_OUT,
          "no reply within %s ms: %s"
              .formatted(NANOSECONDS.toMillis(operation.timeoutNanos()), lastProblem));
    }
    return isCompleted;
  }
}
