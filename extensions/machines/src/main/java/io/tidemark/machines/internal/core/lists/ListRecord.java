package io.tidemark.machines.internal.core.lists;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.record.Record;
import io.tidemark.machines.internal.core.model.MachineRecords;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A log record that adds a state machine's ID to a list (a secondary index) or removes it. A record
 * with an empty ID is the list's status instead, which says which version of the application has
 * completely built the list.
 *
 * @param machineId the state machine's ID, or empty in a status record
 * @param isPresent true to add the entry, or false for a tombstone that removes it
 */
public record ListRecord(String listName, String machineId, boolean isPresent) {
  public static final char KIND = 'l';

  /** Decodes a log record, or returns null if the record does not belong to a list. */
  public static @Nullable ListRecord of(Record record) {
    if (MachineRecords.kindOf(record.requireKey()) != KIND) {
      return null;
    }
    String key = MachineRecords.decodeUtf8(record.requireKey());
    int separatorIndex = key.indexOf(0, 1);
    return new ListRecord(
        key.substring(2, separatorIndex),
        key.substring(separatorIndex + 1),
        record.value() != null);
  }

  /**
   * Returns the version of the machine type that built the list, 0 during a backfill, or −1 for a
   * removed list.
   */
  public static int versionOf(Record statusRecord) {
    return statusRecord.value() == null
        ? -1
        : (int) new FieldReader(statusRecord.value()).readVarlong();
  }

  ByteBuffer key() {
    // Unlike a timer's key, this key has the name first and the state machine's ID second.
    return MachineRecords.key(KIND, /* machineId= */ listName, /* name= */ machineId);
  }
}
