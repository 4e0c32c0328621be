package io.tidemark.machines.internal.core.call;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.util.List;
import java.util.Locale;

/**
 * Describes, in the log, why a state machine's external call or its message to another state
 * machine has failed. The texts are truncated, so that a failure always fits into a record together
 * with its request.
 *
 * @param callId the ID of the external call, or empty for a message
 * @param attempts how many attempts of the call have ended, or 0 for a message
 * @param exceptionClass the class name of the last attempt's exception, or empty if there was none
 */
public record StoredFailure(
    Kind kind, String callId, long attempts, String exceptionClass, String message) {
  private static final List<Kind> KINDS = List.of(Kind.values());

  /**
   * Whether the failure is final, and why. The log stores the ordinal, so add new constants at the
   * end.
   */
  public enum Kind {
    /** Another attempt follows, so the state machine is not told. */
    RETRYING,
    ATTEMPTS_EXHAUSTED,
    NOT_RETRYABLE,
    RESULT_NOT_STORED,
    DISCARDED
  }

  public StoredFailure {
    exceptionClass = "%.200s".formatted(exceptionClass);
    message = "%.1000s".formatted(message);
  }

  /**
   * Creates the failure that a state machine receives when an operator discards a message whose
   * result it awaits.
   */
  public static StoredFailure ofDiscardedMessage(String errorMessage) {
    return new StoredFailure(
        Kind.DISCARDED,
        /* callId= */ "",
        /* attempts= */ 0,
        /* exceptionClass= */ "",
        errorMessage);
  }

  /** Returns whether no further attempt follows this failure. */
  public boolean isFinal() {
    return kind != Kind.RETRYING;
  }

  /** Formats the kind of failure and its error message for operators. */
  public String summary() {
    return kind.name().toLowerCase(Locale.ROOT).replace('_', ' ') + ": " + message;
  }

  public FieldWriter writeTo(FieldWriter out) {
    return out.writeVarlong(KINDS.indexOf(kind))
        .writeString(callId)
        .writeVarlong(attempts)
        .writeString(exceptionClass)
        .writeString(message);
  }

  public static StoredFailure read(FieldReader in) {
    long kind = in.readVarlong();
    if (kind < 0 || kind >= KINDS.size()) {
      throw NewerFormatException.unknownKind("failure of an external call", kind);
    }
    return new StoredFailure(
        KINDS.get((int) kind), in.readString(), in.readVarlong(), in.readString(), in.readString());
  }
}
