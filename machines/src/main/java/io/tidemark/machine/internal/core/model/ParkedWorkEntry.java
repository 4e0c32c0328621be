package io.tidemark.machine.internal.core.model;

import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.FieldWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Work without a caller that has failed, and waits for its next attempt (M19).
 *
 * @param id of its machine
 * @param command the stored type of its command
 * @param attempts by this leader, or for an external call by all leaders
 */
public record ParkedWorkEntry(String id, String key, String command, long attempts, String reason) {
  /** A parked message is stored as a timer whose key starts with this prefix. */
  public static final String MESSAGE_KEY_PREFIX = "tidemark.message";

  /**
   * The key that operators see. That of a call ends with its record's offset, because an annulment
   * or a result may replace the call before an operator discards it.
   */
  public static String shownKey(String timerKey, long offset) {
    return ExternalCallRecords.isKey(timerKey) ? timerKey + "@" + offset : timerKey;
  }

  /**
   * A call keeps the key of its first record, so that an operator's request does not race with its
   * retries.
   */
  public static String shownKey(TimerRecord work, long offset) {
    return shownKey(
        work.timer().key(),
        ExternalCallRecords.isFailedCall(work) ? work.progress().firstOffset() : offset);
  }

  /** Returns whether a call's function has failed, as opposed to a step of the state machine. */
  public boolean isExternalCall() {
    return ExternalCallRecords.isKey(key) && !ResultCommand.isType(command);
  }

  public static String timerKey(String shownKey) {
    return ExternalCallRecords.isKey(shownKey) ? shownKey.replaceFirst("@\\d+$", "") : shownKey;
  }

  /** Names the work that is shown with this key. */
  public static String nameOf(String key) {
    if (key.startsWith(MESSAGE_KEY_PREFIX)) {
      return "received message";
    }
    return ExternalCallRecords.isKey(key)
        ? "call '" + ExternalCallRecords.keyOf(timerKey(key)) + "'"
        : "timer '" + key + "'";
  }

  /** Writes the first ones, as far as they fit. */
  public static Payload encode(List<ParkedWorkEntry> all, int maxBytes) {
    List<ByteBuffer> entries = new ArrayList<>();
    int room = maxBytes / 2;
    for (ParkedWorkEntry it : all) {
      FieldWriter out = new FieldWriter().text(it.id).text(it.key).text(it.command);
      ByteBuffer entry = out.number(it.attempts).text(it.reason).toBuffer();
      room -= entry.remaining();
      if (room < 0) {
        break;
      }
      entries.add(entry);
    }
    return new Payload("", new FieldWriter().list(entries, FieldWriter::bytes).toBuffer());
  }

  /** Each entry has a length, so a later release can add fields. */
  public static List<ParkedWorkEntry> decode(Payload list) {
    return new FieldReader(list.bytes())
        .list(
            all -> {
              FieldReader in = new FieldReader(all.bytes());
              return new ParkedWorkEntry(in.text(), in.text(), in.text(), in.number(), in.text());
            });
  }
}
