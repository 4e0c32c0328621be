package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The log record that starts a state machine's durable timer, or the tombstone that ends it. Each
 * timer has its own record key and contains the command to run, so it survives the compaction of
 * the state machine's events.
 *
 * @param machineId the ID of the state machine that owns the timer
 * @param startedMs when the timer was started, in {@link MonotonicClusterTime}, a clock that
 *     continues across the partition's failovers and restarts and is independent of wall clocks
 */
public record TimerRecord(String machineId, MachineLogic.Timer timer, long startedMs) {
  public static final char KIND = 't';

  private static final int VERSION = 1;

  /** Returns the command of a record that is known not to be a tombstone. */
  public Payload requireCommand() {
    Payload command = timer.command();
    if (command == null) {
      throw new IllegalStateException("the tombstone of a timer has no command");
    }
    return command;
  }

  /** Returns an upper bound for the size of this record in the log. */
  public long sizeInBytes() {
    ByteBuffer value = encodeValue();
    int valueBytes = value == null ? 0 : value.remaining();
    return (long) MachineRecords.RECORD_OVERHEAD_BYTES + recordKey().remaining() + valueBytes;
  }

  public static ByteBuffer recordKeyOf(String machineId, String timerKey) {
    return MachineRecords.key(KIND, machineId, timerKey);
  }

  public ByteBuffer recordKey() {
    return recordKeyOf(machineId, timer.key());
  }

  /** Returns the tombstone that removes this timer. */
  public TimerRecord tombstone() {
    return new TimerRecord(
        machineId,
        new MachineLogic.Timer(timer.key(), /* command= */ null, /* delayMs= */ -1, /* atMs= */ -1),
        startedMs);
  }

  /** Returns the record's value, or null for a tombstone. */
  public @Nullable ByteBuffer encodeValue() {
    if (timer.command() == null) {
      return null;
    }
    FieldWriter out = new FieldWriter().writeVarlong(VERSION).writeVarlong(startedMs);
    out.writeVarlong(timer.delayMs()).writeVarlong(timer.atMs());
    return timer.command().writeAsLastField(out.writeString(machineId).writeString(timer.key()));
  }

  /** Decodes a timer, whose command shares its bytes with {@code value}. */
  public static TimerRecord read(ByteBuffer value) {
    FieldReader in = new FieldReader(value);
    NewerFormatException.checkVersion("timer", (int) in.readVarlong(), VERSION);
    long startedMs = in.readVarlong();
    long delayMs = in.readVarlong();
    long atMs = in.readVarlong();
    String machineId = in.readString();
    String key = in.readString();
    return new TimerRecord(
        machineId, new MachineLogic.Timer(key, Payload.read(in), delayMs, atMs), startedMs);
  }
}
