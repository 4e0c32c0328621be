package io.tidemark.machine.internal.core.model;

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
  public static String shownKey(String timerKey, long offset) {
    return ExternalCallRecords.isKey(timerKey) ? timerKey + "@" + offset : timerKey;
  }

  /** Returns the key that operators see for the work in this record. An external call is written again after each failed attempt, but keeps the key of its first record, so that an operator's request does not race with the retries. */
  public static String shownKey(TimerRecord work, long offset) {
    return shownKey(
        work.timer().key(),
        ExternalCallRecords.isFailedCall(work) ? work.requireProgress().firstOffset() : offset);
  }

  /**
   * Returns whether an external call's function has failed, rather than a state machine's handler.
   */
  public boolean isExternalCall() {
    return ExternalCallRecords.isKey(key) && !ResultCommand.isType(command);
  }

  /** Converts a key that operators see into the key of the timer that stores the work. */
  public static String timerKey(String shownKey) {
    return ExternalCallRecords.isKey(shownKey) ? shownKey.replaceFirst("@\\d+$", "") : shownKey;
  }

  /** Returns a description of the work with this key for log lines, such as "timer 'deadline'". */
  public static String nameOf(String key) {
    if (key.startsWith(MESSAGE_KEY_PREFIX)) {
      return "received message";
    }
    return ExternalCallRecords.isKey(key)
        ? "call '" + ExternalCallRecords.keyOf(timerKey(key)) + "'"
        : "timer '" + key + "'";
  }

  /** Encodes as many of the first entries as fit into half of {@code maxBytes}. */
  public static Payload encode(List<ParkedWorkEntry> all, int maxBytes) {
    List<ByteBuffer> entries = new ArrayList<>();
    int room = maxBytes / 2;
    for (ParkedWorkEntry work : all) {
      FieldWriter out = new FieldWriter().text(work.id).text(work.key).text(work.command);
      ByteBuffer entry = out.number(work.attempts).text(work.reason).toBuffer();
      room -= entry.remaining();
      if (room < 0) {
        break;
      }
      entries.add(entry);
    }
    return new Payload("", new FieldWriter().list(entries, FieldWriter::bytes).toBuffer());
  }

  /** Decodes a list of entries. Each entry is prefixed with its length, so that a later release can add fields. */
  public static List<ParkedWorkEntry> decode(Payload list) {
    return new FieldReader(list.bytes())
        .list(
            all -> {
              FieldReader in = new FieldReader(all.bytes());
              return new ParkedWorkEntry(in.text(), in.text(), in.text(), in.number(), in.text());
            });
  }
}
