package io.tidemark.internal.protocol;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.util.List;

/**
 * Says what a request to a state machine asks for: to run the application's handler, or an
 * administrative action such as retrying a failed timer. It is part of the protocol because a
 * broker must tell the application's commands from administrative ones, in order to authorize and
 * audit them.
 *
 * <p>An encoded request has the operation, three strings (the state machine's ID, an argument such
 * as a timer's key, and the payload's type) and the payload. The operation is encoded as its
 * ordinal, so add new constants at the end.
 */
public enum MachineOperation {
  /** Runs the application's handler. The runtime handles all other operations itself. */
  HANDLE,
  LIST_PARKED,
  RETRY_TIMER,
  DISCARD_TIMER,
  LIST,
  /** Reads a state machine's state as text, for an operator. */
  INSPECT;

  private static final int VERSION = 1;
  private static final List<MachineOperation> ALL = List.of(values());

  /** Writes the start of a request, which consists of the format version and this operation. */
  public FieldWriter writeTo(FieldWriter out) {
    return out.writeVarlong(VERSION).writeVarlong(ALL.indexOf(this));
  }

  /**
   * Reads the operation at the start of a request.
   *
   * @throws NewerFormatException if only a later release knows the version or the operation
   */
  public static MachineOperation readFrom(FieldReader in) {
    NewerFormatException.checkVersion(
        "request to a state machine", (int) in.readVarlong(), VERSION);
    long ordinal = in.readVarlong();
    if (ordinal < 0 || ordinal >= ALL.size()) {
      throw NewerFormatException.unknownKind("request to a state machine", ordinal);
    }
    return ALL.get((int) ordinal);
  }
}
