package io.tidemark.machines.internal.core.call;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The ID and the failed attempts of an external call. They are part of the call's log record, which
 * the leader writes again after each failed attempt, so that the next leader continues with the
 * same count and backoff. Times are in monotonic cluster time, which counts the milliseconds for
 * which the partition has been running, across failovers.
 *
 * @param firstOffset the log offset of the call's first record, or −1 in that record itself
 * @param createdMs when the state machine requested the call, or −1 in the first record
 * @param retryAtMs when the next attempt is due, or {@code Long.MAX_VALUE} if no retry follows
 * @param lastFailure why the latest attempt failed, or null if none has failed
 */
public record ExternalCallProgress(
    UUID callId,
    long firstOffset,
    long createdMs,
    long retryAtMs,
    @Nullable StoredFailure lastFailure) {
  /** Returns the progress of a call that has no failed attempts. */
  public static ExternalCallProgress ofNew(UUID callId) {
    return new ExternalCallProgress(
        callId,
        /* firstOffset= */ -1,
        /* createdMs= */ -1,
        /* retryAtMs= */ 0,
        /* lastFailure= */ null);
  }

  public boolean hasFailed() {
    return lastFailure != null;
  }

  /** Returns why the latest attempt failed, for a call that is known to have a failed attempt. */
  public StoredFailure requireLastFailure() {
    if (lastFailure == null) {
      throw new IllegalStateException(
          "the external call " + callId + " must have a failed attempt");
    }
    return lastFailure;
  }

  public long failedAttempts() {
    return lastFailure != null ? lastFailure.attempts() : 0;
  }

  /**
   * Creates the failure of the call's current attempt, counting one attempt more than have failed
   * so far.
   */
  public StoredFailure nextFailure(StoredFailure.Kind kind, String exceptionClass, String message) {
    return new StoredFailure(
        kind, callId.toString(), failedAttempts() + 1, exceptionClass, message);
  }

  /**
   * Creates the final failure of a call that has succeeded, but whose result does not fit into a
   * log record.
   */
  public StoredFailure resultTooLargeFailure(long bytes, int maxBytes) {
    return nextFailure(
        StoredFailure.Kind.RESULT_NOT_STORED,
        "",
        "the function succeeded, but its result needs %s bytes, and only %s can be stored"
            .formatted(bytes, maxBytes));
  }

  /** Returns the failure for a call that an operator discards, including its last exception. */
  public StoredFailure discardFailure() {
    return new StoredFailure(
        StoredFailure.Kind.DISCARDED,
        callId.toString(),
        failedAttempts(),
        lastFailure != null ? lastFailure.exceptionClass() : "",
        "an operator discarded the external call"
            + (lastFailure != null ? " after " + lastFailure.message() : ""));
  }

  public void writeTo(FieldWriter out) {
    out.writeVarlong(callId.getMostSignificantBits())
        .writeVarlong(callId.getLeastSignificantBits())
        .writeVarlong(firstOffset);
    if (lastFailure != null) {
      lastFailure.writeTo(out.writeVarlong(createdMs).writeVarlong(retryAtMs));
    }
  }

  public static ExternalCallProgress read(FieldReader in) {
    UUID callId = new UUID(in.readVarlong(), in.readVarlong());
    long firstOffset = in.readVarlong();
    if (firstOffset < 0) {
      return ofNew(callId);
    }
    return new ExternalCallProgress(
        callId, firstOffset, in.readVarlong(), in.readVarlong(), StoredFailure.read(in));
  }
}
