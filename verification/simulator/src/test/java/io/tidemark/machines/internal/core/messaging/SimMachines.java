package io.tidemark.machines.internal.core.messaging;

import io.tidemark.internal.record.Record;
import io.tidemark.machines.internal.core.lists.ListRecord;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.nio.ByteBuffer;

/**
 * Classifies and decodes the log records of replicated state machines, so that the simulator can
 * check which messages, timers and external calls were committed.
 */
public final class SimMachines {
  private SimMachines() {}

  public static boolean isDeletion(Record it) {
    return it.key().get(it.key().position()) != 0 && it.value() == null;
  }

  public static boolean isAcceptedIdKey(ByteBuffer key) {
    return MachineRecords.kindOf(key) == AcceptedMessageIds.KIND;
  }

  public static boolean isMessage(Record it) {
    return MachineRecords.kindOf(it.key()) == PendingMessages.KIND && PendingMessages.isMessage(it);
  }

  /** Returns the receiving machine type if the record acknowledges messages, and otherwise null. */
  public static String acknowledgedType(Record it) {
    return MachineRecords.kindOf(it.key()) == PendingMessages.KIND && !isMessage(it)
        ? MachineRecords.nameOf(it.key())
        : null;
  }

  /**
   * Identifies a timer, an external call or a parked message (one set aside because its handler
   * failed) by its state machine's ID and its key.
   */
  public record Work(String id, String key) {}

  /**
   * Returns the timer, external call or parked message that the record stores or deletes, or null
   * for any other record.
   */
  public static Work workOf(Record it) {
    if (MachineRecords.kindOf(it.key()) != TimerRecord.KIND) {
      return null;
    }
    String[] parts = MachineRecords.decodeUtf8(it.key()).substring(2).split("\0");
    return new Work(parts[0], parts[1]);
  }

  public static MessageEnvelope parkedMessageIn(Record it) {
    return ParkedMessages.read(TimerRecord.read(it.value())).envelope();
  }

  public static int listVersionOf(Record status) {
    return ListRecord.versionOf(status);
  }
}
