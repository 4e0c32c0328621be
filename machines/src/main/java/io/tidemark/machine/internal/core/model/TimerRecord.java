package io.tidemark.machine.internal.core.model;

import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.FieldWriter;
import java.nio.ByteBuffer;

/**
 * The start or the cancellation of a machine's timer, as it is in the log. It has a key of its own,
 * and needs no other record.
 *
 * @param startedMs on the partition's {@code MonotonicClusterTime}
 */
public record TimerRecord(String id, MachineLogic.Timer timer, long startedMs) {
  public static final char KIND = 't';
  private static final int VERSION = 1;

  public static ByteBuffer keyOf(String id, String name) {
    return MachineRecords.key(KIND, id, name);
  }

  public ByteBuffer key() {
    return keyOf(id, timer.key());
  }

  public TimerRecord cancellation() {
    return new TimerRecord(id, new MachineLogic.Timer(timer.key(), null, -1, -1), startedMs);
  }

  /** Null for a cancellation. */
  public ByteBuffer value() {
    if (timer.command() == null) {
      return null;
    }
    FieldWriter out = new FieldWriter().number(VERSION).number(startedMs);
    out.number(timer.delayMs()).number(timer.atMs());
    return timer.command().end(out.text(id).text(timer.key()));
  }

  /** The command is a view of the value. */
  public static TimerRecord read(ByteBuffer value) {
    FieldReader in = new FieldReader(value);
    NewerFormatException.check("timer", (int) in.number(), VERSION);
    long startedMs = in.number();
    long delayMs = in.number();
    long atMs = in.number();
    String id = in.text();
    String key = in.text();
    return new TimerRecord(
        id, new MachineLogic.Timer(key, Payload.read(in), delayMs, atMs), startedMs);
  }
}
