package io.tidemark.machines.internal.core;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.readers.Registration;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;

/**
 * A request by which an outbox, which publishes state machine events to the application's topics,
 * reports its progress or a failing event to a partition's leader. Log compaction stops at the
 * reported offset, so that unpublished events are not deleted.
 */
public sealed interface OutboxRequest {
  /** The kind of the records in which a leader stores the results of these requests. */
  char RECORD_KIND = 'h';

  /** Raises the compaction limit to the offset. The reply is the resulting limit. */
  record SetLimit(long offset) implements OutboxRequest {}

  /** Retires the outbox, or resumes it. The reply says whether the outbox is registered. */
  record SetStatus(Registration.Status status) implements OutboxRequest {}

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

  /** Returns the key of the record with an outbox's {@link Registration}. */
  static ByteBuffer registrationKey(String outboxName) {
    return MachineRecords.key(RECORD_KIND, "", outboxName);
  }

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
    } else if (this instanceof SetStatus change) {
      type = "SET_STATUS";
      out.writeString(change.status().name());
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
      case "SET_STATUS" -> new SetStatus(Registration.Status.valueOf(in.readString()));
      case "RESUME" -> new FindResumeOffset(in.readVarlong(), (int) in.readVarlong());
      case "FAIL" -> new ReportFailure(in.readVarlong(), in.readString());
      case "SKIP" -> new SkipEvent(in.readString());
      default ->
          throw new IllegalArgumentException("unknown outbox request " + call.message().type());
    };
  }
}
