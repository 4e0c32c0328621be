package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes one parked item to an operator. A timer, message or external call that fails has no
 * client to report to, so it is parked: it is kept until a retry succeeds or an operator discards
 * it (M19).
 *
 * @param id the ID of the state machine that owns the item
 * @param key identifies the item within that state machine, such as a timer's key
 * @param command the name that identifies the class of the failing command or external call in the
 *     log
 * @param attempts how often the current leader has tried the item. For an external call, the
 *     attempts of earlier leaders count too
 */
public record ParkedWorkEntry(String id, String key, String command, long attempts, String reason) {
  /** A parked message is stored as a timer whose key starts with this prefix. */
  public static final String MESSAGE_KEY_PREFIX = "tidemark.message";

  /**
   * Returns the key that operators see. For an external call it includes the record's offset, so
   * that a late discard cannot hit a newer call or result under the same key.
   */
  public static String displayKey(String timerKey, long offset) {
    return ExternalCallRecords.isCallKey(timerKey) ? timerKey + "@" + offset : timerKey;
  }

  /**
   * Returns the key that operators see for the work in this record. An external call is written
   * again after each failed attempt, but keeps the key of its first record, so that an operator's
   * request does not race with the retries.
   */
  public static String displayKey(TimerRecord work, long offset) {
    return displayKey(
        work.timer().key(),
        ExternalCallRecords.isFailedCall(work) ? work.requireProgress().firstOffset() : offset);
  }

  /**
   * Returns whether an external call's function has failed, rather than a state machine's handler.
   */
  public boolean isExternalCall() {
    return ExternalCallRecords.isCallKey(key) && !ResultCommand.isResultCommandType(command);
  }

  /** Converts a key that operators see into the key of the timer that stores the work. */
  public static String timerKeyOf(String displayKey) {
    return ExternalCallRecords.isCallKey(displayKey)
        ? displayKey.replaceFirst("@\\d+$", "")
        : displayKey;
  }

  /** Returns a description of the work with this key for log lines, such as "timer 'deadline'". */
  public static String describeKey(String displayKey) {
    if (displayKey.startsWith(MESSAGE_KEY_PREFIX)) {
      return "received message";
    }
    return ExternalCallRecords.isCallKey(displayKey)
        ? "call '" + ExternalCallRecords.callKeyOf(timerKeyOf(displayKey)) + "'"
        : "timer '" + displayKey + "'";
  }

  /** Encodes as many of the first entries as fit into half of {@code maxBytes}. */
  public static Payload encode(List<ParkedWorkEntry> parkedWork, int maxBytes) {
    List<ByteBuffer> entries = new ArrayList<>();
    int remainingBytes = maxBytes / 2;
    for (ParkedWorkEntry work : parkedWork) {
      FieldWriter out =
          new FieldWriter().writeString(work.id).writeString(work.key).writeString(work.command);
      ByteBuffer entry = out.writeVarlong(work.attempts).writeString(work.reason).toBuffer();
      remainingBytes -= entry.remaining();
      if (remainingBytes < 0) {
        break;
      }
      entries.add(entry);
    }
    return new Payload(
        "", new FieldWriter().writeList(entries, FieldWriter::writeBytes).toBuffer());
  }

  /**
   * Decodes a list of entries. Each entry is prefixed with its length, so that a later release can
   * add fields.
   */
  public static List<ParkedWorkEntry> decode(Payload payload) {
    return new FieldReader(payload.bytes())
        .readList(
            outer -> {
              FieldReader in = new FieldReader(outer.readBytes());
              return new ParkedWorkEntry(
                  in.readString(),
                  in.readString(),
                  in.readString(),
                  in.readVarlong(),
                  in.readString());
            });
  }
}
