package io.tidemark.client.internal.core.session;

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

  /** How many commands of its partition come before it; 0 for a read that does not wait. */
  long afterCommands;

  /** For a command: how many requests with it may have been run. */
  int attempts;

  private boolean ended;

  PendingOperation(SessionOperation call, long deadline) {
    this.call = call;
    this.deadline = deadline;
  }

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

  /** Refuses a call that is not sent, if the load demands it. Returns whether it has ended. */
  boolean shed(AdmissionControl admission, int ahead, long now) {
    if (!ended && admission.refuses(ahead, deadline, call.timeoutNanos(), now)) {
      fail(ErrorCode.OVERLOADED, AdmissionControl.REASON);
    }
    return ended;
  }

  /** How long the leader may still start it. */
  long timeLeft(AdmissionControl admission, long now) {
    return ended || call.callback().isAbandoned()
        ? 0
        : admission.startBy(deadline, call.timeoutNanos(), now) - now;
  }

  /** The leader has committed that this command never runs. */
  void skipped(boolean isOverload) {
    attempts = 0;
    if (isOverload) {
      fail(ErrorCode.OVERLOADED, AdmissionControl.REASON);
    } else {
      String reason = "the leader could not start it early enough to reply within %s ms";
      fail(ErrorCode.REQUEST_TIMED_OUT, reason.formatted(call.timeoutNanos() / 1_000_000));
    }
  }

  long waited(long now) {
    return now - deadline + call.timeoutNanos();
  }

  /** Fails the call if its time is up. Returns whether it has ended. */
  boolean expire(long now, String lastProblem) {
    if (!ended && now >= deadline) {
      fail(
          ErrorCode.REQUEST_TIMED_OUT,
          "no reply within %s ms: %s".formatted(call.timeoutNanos() / 1_000_000, lastProblem));
    }
    return ended;
  }
}
