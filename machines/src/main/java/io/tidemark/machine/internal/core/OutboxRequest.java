package io.tidemark.machine.internal.core;

import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.FieldWriter;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.Payload;
import java.nio.ByteBuffer;

/**
 * A request by which an outbox, which publishes state machine events to an external system, reports
 * its progress or a failing event to a partition's leader. The progress becomes a compaction limit,
 * which protects unpublished events. The reply is a number whose meaning depends on the {@link
 * Action}.
 *
 * @param event names an event for operators; empty for none
 */
public record OutboxRequest(Action action, String outbox, long offset, int epoch, String event) {
  /** Calls carry the name of the constant. */
  public enum Action {
    /**
     * Raises the compaction limit to the offset and returns the limit. A negative offset removes
     * it.
     */
    HOLD,
    /** Returns where to continue after a commit of the offset, with the leader epoch before it. */
    RESUME,
    /** Notes that the event at the offset fails. Returns 1 if an operator has skipped it. */
    FAIL,
    /**
     * Marks the event as skipped and returns 1, or returns 0 if the outbox is not stuck at this
     * event.
     */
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
