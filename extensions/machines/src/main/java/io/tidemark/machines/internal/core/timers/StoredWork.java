package io.tidemark.machines.internal.core.timers;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.machines.internal.core.model.ExternalCallRecords;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;

/**
 * Extracts the command and the sender from a timer's log record, for display to operators. External
 * calls and failed messages between state machines are stored as timers too, with wrapped commands
 * and generated keys that would mean nothing to an operator.
 *
 * @param senderType the type of the sending state machine if the record holds a received message;
 *     otherwise empty
 * @param senderId the ID of that state machine, or empty
 */
public record StoredWork(String senderType, String senderId, Payload command) {
  public static StoredWork of(TimerRecord record) {
    Payload stored = record.requireCommand();
    if (ExternalCallRecords.isCall(record)) {
      return new StoredWork("", "", ExternalCallRecords.callOf(record).requireRequest());
    }
    if (!record.timer().key().startsWith(ParkedWorkEntry.MESSAGE_KEY_PREFIX)) {
      return new StoredWork("", "", stored);
    }
    // ParkedMessages writes the sender's type, a hash of its topic ID, and the envelope.
    FieldReader in = new FieldReader(stored.bytes());
    String senderType = in.readString();
    in.readVarlong();
    MessageEnvelope envelope = MessageEnvelope.read(in.remainingBytes());
    return new StoredWork(senderType, envelope.senderId(), envelope.payload());
  }

  /** Returns the kind of work that is stored under this timer key: "message", "call" or "timer". */
  public static String kindOf(String timerKey) {
    if (timerKey.startsWith(ParkedWorkEntry.MESSAGE_KEY_PREFIX)) {
      return "message";
    }
    return ExternalCallRecords.isCallKey(timerKey) ? "call" : "timer";
  }

  /**
   * Returns the key in quotes, or nothing for a message or for a call that was made without a key.
   */
  public static String labelOf(String timerKey) {
    return switch (kindOf(timerKey)) {
      case "timer" -> "'" + timerKey + "'";
      case "call" ->
          ExternalCallRecords.isGeneratedKey(timerKey)
              ? ""
              : "'" + ExternalCallRecords.callKeyOf(timerKey) + "'";
      default -> "";
    };
  }
}
