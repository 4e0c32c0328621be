package io.tidemark.machine.internal.core;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.Payload;
import java.nio.ByteBuffer;

/**
 * A request by which an outbox, which publishes state machine events to the application's topics,
 * reports its progress or a failing event to a partition's leader. Log compaction stops at the
 * reported offset, so that unpublished events are not deleted.
 *
 * @param action whether to report progress, ask where to resume, report a failing event or skip
 *     that event. The first two are answered with an offset, and the others with 1 if the event is
 *     skipped
 * @param outbox the name of the outbox
 * @param event a description of the failing event for operators, such as "event 7 of machine
 *     'alice'", or an empty string
 */
public record OutboxRequest(Action action, String outbox, long offset, int epoch, String event) {
  /** The constants' names are part of the wire format. */
  public enum Action {
    /**
     * Raises the compaction limit to the offset and returns the limit. A negative offset removes
     * it.
     */
    HOLD,
    /**
     * Returns the offset at which the outbox must resume, given its consumer group's committed
     * offset and the leader epoch of the record before that offset.
     */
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
    return "event %s of state machine '%s'".formatted(number, id);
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
