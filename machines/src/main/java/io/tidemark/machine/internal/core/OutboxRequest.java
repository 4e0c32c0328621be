package io.tidemark.machine.internal.core;

import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.FieldWriter;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.Payload;
import java.nio.ByteBuffer;

/**
 * A command of an outbox to one partition. The reply is a number.
 *
 * @param event names an event for operators; empty for none
 */
public record OutboxRequest(Action action, String outbox, long offset, int epoch, String event) {
  /** Calls carry the name of the constant. */
  public enum Action {
    /** Raises the hold to the offset, and returns the hold. A negative offset removes it. */
    HOLD,
    /** Returns where to continue after a commit of the offset, with the leader epoch before it. */
    RESUME,
    /** Notes that the event at the offset fails. Returns 1 if an operator has skipped it. */
    FAIL,
    /** Returns 0 unless the outbox fails at this event. */
    SKIP
  }

  public static String eventName(String id, long number) {
    return "event %s of machine '%s'".formatted(number, id);
  }

  public MachineCall call() {
    ByteBuffer rest = new FieldWriter().number(offset).number(epoch).text(event).toBuffer();
    return new MachineCall(MachineOperation.OUTBOX, outbox, "", new Payload(action.name(), rest));
  }

  static OutboxRequest of(MachineCall call) {
    FieldReader in = new FieldReader(call.message().bytes());
    return new OutboxRequest(
        Action.valueOf(call.message().type()),
        call.id(),
        in.number(),
        (int) in.number(),
        in.text());
  }
}
