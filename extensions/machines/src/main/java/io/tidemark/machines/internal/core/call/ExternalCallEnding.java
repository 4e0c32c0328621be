package io.tidemark.machines.internal.core.call;

import static java.util.Objects.requireNonNull;

import io.tidemark.common.Header;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Records how a state machine's external call has ended: with a result, with a failure, cancelled
 * by the state machine, or discarded by an operator. A pending call is a keyed record in the log,
 * and a tombstone for that key ends it. This value is stored in the tombstone's header, so that
 * operators can see finished calls until compaction removes them.
 *
 * <p>The tombstone of a timer or a failed message has this header only if the work was cancelled or
 * discarded instead of being run.
 *
 * @param detail the first 200 characters of the error description if the call has failed; otherwise
 *     empty
 */
public record ExternalCallEnding(Kind kind, String detail) {
  public static final ExternalCallEnding RESULT = new ExternalCallEnding(Kind.RESULT, "");
  public static final ExternalCallEnding CANCELLED = new ExternalCallEnding(Kind.CANCELLED, "");
  public static final ExternalCallEnding DISCARDED = new ExternalCallEnding(Kind.DISCARDED, "");

  private static final String HEADER = "ended";
  private static final List<Kind> KINDS = List.of(Kind.values());

  /**
   * The ways in which work can end. The log stores the ordinal, so add new constants at the end.
   */
  public enum Kind {
    /** The function has succeeded, and the result handler has run if there is one. */
    RESULT,
    /** The failure handler has run. */
    FAILURE,
    /** The state machine has cancelled or replaced the call. */
    CANCELLED,
    /** An operator has removed the call or its parked failure, and no handler has run. */
    DISCARDED
  }

  /** Returns the ending of a call whose failure handler has run for the given failure. */
  public static ExternalCallEnding of(StoredFailure failure) {
    return new ExternalCallEnding(Kind.FAILURE, "%.200s".formatted(failure.summary()));
  }

  /** Encodes this value as the headers of the tombstone that ends the work. */
  public List<Header> headers() {
    return List.of(
        new Header(
            HEADER,
            new FieldWriter().writeVarlong(KINDS.indexOf(kind)).writeString(detail).toBuffer()));
  }

  /**
   * Decodes from a tombstone's headers how the work has ended, or returns null if they do not say.
   */
  public static @Nullable ExternalCallEnding fromHeaders(List<Header> headers) {
    if (headers.isEmpty() || !headers.get(0).key().equals(HEADER)) {
      return null;
    }
    FieldReader in =
        new FieldReader(
            requireNonNull(headers.get(0).value(), "this header is always written with a value"));
    long kind = in.readVarlong();
    if (kind < 0 || kind >= KINDS.size()) {
      throw NewerFormatException.unknownKind("end of an external call", kind);
    }
    return new ExternalCallEnding(KINDS.get((int) kind), in.readString());
  }
}
