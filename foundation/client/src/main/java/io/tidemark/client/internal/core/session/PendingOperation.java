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
  final SessionOperation call;
  private long deadline;

  /**
   * The number of commands that were queued for the partition before this operation; 0 for a query
   * that does not wait for them.
   */
  private long afterCommands;

  /**
   * How many attempts may have run this command. If there are any, a failure has an unknown
   * outcome.
   */
  private int attempts;

  private boolean ended;

  PendingOperation(SessionOperation call, long deadline) {
    this.call = call;
    this.deadline = deadline;
  }

  /** Orders this operation after the given number of commands to its partition. */
void orderAfter(long commandCount) { afterCommands = commandCount; }

long precedingCommands() { return afterCommands; }

/** Records that this command is being sent, so that it may run. */
void recordAttempt() { attempts++; }

/** Undoes {@link #recordAttempt} for an attempt that the leader has rejected without running the command. */
void retractAttempt() { attempts--; }

void restartTime(long now) {
    deadline = now + call.timeoutNanos();
  }

  boolean hasEnded() {
    return ended;
  }

  void reply(ByteBuffer reply, long position) {
    if (!ended) {
      ended = true;
      call.callback().replied(reply, position);
    }
  }

  void fail(ErrorCode error, String reason) {
    if (!ended) {
      ended = true;
      call.callback().failed(error, attempts > 0, reason);
    }
  }

  /**
   * Fails this unsent operation if admission control rejects it. Returns whether the operation has
   * a result.
   */
  boolean shed(AdmissionControl admission, int ahead, long now) {
    if (!ended && admission.refuses(ahead, deadline, call.timeoutNanos(), now)) {
      fail(ErrorCode.OVERLOADED, AdmissionControl.REASON);
    }
    return ended;
  }

  /**
   * Returns the nanoseconds within which the leader must start this command, or 0 if nobody waits
   * for the reply any more.
   */
  long timeLeft(AdmissionControl admission, long now) {
    return ended || call.callback().isAbandoned()
        ? 0
        : admission.startBy(deadline, call.timeoutNanos(), now) - now;
  }

  /**
   * Fails a command that the leader has skipped. That decision is committed, so the command is
   * known never to run.
   */
  void skipped(boolean isOverload) {
    attempts = 0;
    if (isOverload) {
      fail(ErrorCode.OVERLOADED, AdmissionControl.REASON);
    } else {
      String reason = "the leader could not start it early enough to reply within %s ms";
      fail(ErrorCode.REQUEST_TIMED_OUT, reason.formatted(NANOSECONDS.toMillis(call.timeoutNanos())));
    }
  }

  long waited(long now) {
    return now - deadline + call.timeoutNanos();
  }

  /** Fails the operation if it has timed out. Returns whether the operation has a result. */
  boolean expire(long now, String lastProblem) {
    if (!ended && now >= deadline) {
      fail(
          ErrorCode.REQUEST_TIMED_OUT,
          "no reply within %s ms: %s".formatted(NANOSECONDS.toMillis(call.timeoutNanos()), lastProblem));
    }
    return ended;
  }
}
