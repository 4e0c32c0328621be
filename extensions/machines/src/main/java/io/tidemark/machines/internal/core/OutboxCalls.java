package io.tidemark.machines.internal.core;

import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.ReaderRequest;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;

/**
 * Builds the calls that an outbox, which publishes state machine events to the application's
 * topics, sends to a partition's leader.
 */
public final class OutboxCalls {
  /** The kind of the records in which a leader stores the registrations of outboxes. */
  static final char RECORD_KIND = 'h';

  static final String FIND_RESUME_OFFSET = "RESUME";

  private OutboxCalls() {}

  public static ReaderId readerId(String outboxName) {
    return new ReaderId(ReaderId.OUTBOX_PREFIX + outboxName, "events", /* isByTag= */ false);
  }

  /** Returns the key of the record with an outbox's registration. */
  public static ByteBuffer registrationKey(ReaderId outbox) {
    String outboxName = outbox.name().substring(ReaderId.OUTBOX_PREFIX.length());
    return MachineRecords.key(RECORD_KIND, "", outboxName);
  }

  /** Changes the outbox's registration. The reply is a list with the result, or an empty list. */
  public static MachineCall updateReader(String outboxName, ReaderRequest request) {
    // The broker recognizes a skip by this name, and writes it to the audit log.
    String action = request instanceof ReaderRequest.SkipEvent ? "SKIP" : "UPDATE";
    return call(outboxName, action, request.write(new FieldWriter()));
  }

  /**
   * Asks for the offset at which the outbox must resume.
   *
   * @param committedOffset the offset that the outbox's consumer group has committed
   * @param leaderEpoch the leader epoch of the record before that offset
   */
  public static MachineCall findResumeOffset(
      String outboxName, long committedOffset, int leaderEpoch) {
    var fields = new FieldWriter().writeVarlong(committedOffset).writeVarlong(leaderEpoch);
    return call(outboxName, FIND_RESUME_OFFSET, fields);
  }

  private static MachineCall call(String outboxName, String action, FieldWriter fields) {
    return new MachineCall(
        MachineOperation.OUTBOX, outboxName, "", new Payload(action, fields.toBuffer()));
  }
}
