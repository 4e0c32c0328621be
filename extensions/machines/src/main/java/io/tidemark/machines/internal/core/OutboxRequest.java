package io.tidemark.machines.internal.core;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.Payload;

/**
 * A request by which an outbox, which publishes state machine events to the application's topics,
 * reports its progress or a failing event to a partition's leader. Log compaction stops at the
 * reported offset, so that unpublished events are not deleted.
 */
public sealed interface OutboxRequest {
  /** Raises the compaction limit to the offset. The reply is the resulting limit. */
  record SetLimit(long offset) implements OutboxRequest {}

  /** Removes the compaction limit of an outbox that is no longer used. */
  record RemoveLimit() implements OutboxRequest {}

  /**
   * Asks for the offset at which the outbox must resume.
   *
   * @param committedOffset the offset that the outbox's consumer group has committed
   * @param leaderEpoch the leader epoch of the record before that offset
   */
  record FindResumeOffset(long committedOffset, int leaderEpoch) implements OutboxRequest {}

  /**
   * Reports that publishing an event fails. The reply says whether an operator has skipped the
   * event.
   *
   * @param event see {@link #eventName}
   */
  record ReportFailure(long eventOffset, String event) implements OutboxRequest {}

  /** Skips an event if the outbox is stuck at it. The reply says whether that was the case. */
  record SkipEvent(String event) implements OutboxRequest {}

  /** Describes an event for operators. */
  static String eventName(String machineId, long sequenceNumber) {
    return "event %s of state machine '%s'".formatted(sequenceNumber, machineId);
  }

  /** Encodes this request for the outbox with the given name. */
  default MachineCall toMachineCall(String outboxName) {
    FieldWriter out = new FieldWriter();
    String type;
    if (this instanceof SetLimit limit) {
      type = "SET_LIMIT";
      out.writeVarlong(limit.offset());
    } else if (this instanceof RemoveLimit) {
      type = "REMOVE_LIMIT";
    } else if (this instanceof FindResumeOffset resume) {
      type = "RESUME";
      out.writeVarlong(resume.committedOffset()).writeVarlong(resume.leaderEpoch());
    } else if (this instanceof ReportFailure failure) {
      type = "FAIL";
      out.writeVarlong(failure.eventOffset()).writeString(failure.event());
    } else if (this instanceof SkipEvent skip) {
      type = "SKIP";
      out.writeString(skip.event());
    } else {
      throw new IllegalArgumentException("unknown outbox request " + this);
    }
    return new MachineCall(
        MachineOperation.OUTBOX, outboxName, "", new Payload(type, out.toBuffer()));
  }

  static OutboxRequest decode(MachineCall call) {
    FieldReader in = new FieldReader(call.message().bytes());
    return switch (call.message().type()) {
      case "SET_LIMIT" -> new SetLimit(in.readVarlong());
      case "REMOVE_LIMIT" -> new RemoveLimit();
      case "RESUME" -> new FindResumeOffset(in.readVarlong(), (int) in.readVarlong());
      case "FAIL" -> new ReportFailure(in.readVarlong(), in.readString());
      case "SKIP" -> new SkipEvent(in.readString());
      default ->
          throw new IllegalArgumentException("unknown outbox request " + call.message().type());
    };
  }
}
