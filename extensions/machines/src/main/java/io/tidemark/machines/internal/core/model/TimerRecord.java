package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.machines.internal.core.call.ExternalCallEnding;
import io.tidemark.machines.internal.core.call.ExternalCallProgress;
import io.tidemark.machines.internal.core.call.StoredFailure;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The log record that starts a state machine's durable timer, or the tombstone that ends it. Each
 * timer has its own record key and contains the command to run, so it survives the compaction of
 * the state machine's events. External calls and failed messages are stored in this format too.
 *
 * @param machineId the ID of the state machine that owns the timer
 * @param startedMs when the timer was started, in {@link MonotonicClusterTime}, a clock that
 *     continues across the partition's failovers and restarts and is independent of wall clocks
 * @param progress an external call's ID and failed attempts; null unless the record holds such a
 *     call or its result
 * @param ending why the work has ended; null unless the record is the tombstone of an external
 *     call, or of other work that was cancelled or discarded
 */
public record TimerRecord(
    String machineId,
    MachineLogic.Timer timer,
    long startedMs,
    @Nullable ExternalCallProgress progress,
    @Nullable ExternalCallEnding ending) {
  public static final char KIND = 't';

  /** The latest format version, which is used only for records with an external call's progress. */
  private static final int VERSION = 2;

  private static final int VERSION_WITHOUT_PROGRESS = 1;

  public TimerRecord(String machineId, MachineLogic.Timer timer, long startedMs) {
    this(machineId, timer, startedMs, null, null);
  }

  /**
   * Returns the timer that hands the failure of a discarded message to its sender, in the sender's
   * own partition.
   *
   * @param offset the log offset at which the timer is appended, which makes its key unique
   */
  public static TimerRecord ofFailure(
      String machineId, ResultCommand failure, long offset, long nowMs) {
    return new TimerRecord(
        machineId,
        MachineLogic.Timer.immediate("tidemark.failure." + offset, failure.toCommand()),
        nowMs);
  }

  /** Returns the command of a record that is known not to be a tombstone. */
  public Payload requireCommand() {
    Payload command = timer.command();
    if (command == null) {
      throw new IllegalStateException("the tombstone of a timer has no command");
    }
    return command;
  }

  /**
   * Returns the call's ID and failed attempts, for a record that is known to hold an external call
   * or its outcome.
   */
  public ExternalCallProgress requireProgress() {
    if (progress == null) {
      throw new IllegalStateException("the record of an external call must hold its progress");
    }
    return progress;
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

  /** Returns the tombstone that removes this timer once its command has run. */
  public TimerRecord tombstoneAfterFiring() {
    if (progress == null || !ResultCommand.isResultCommand(requireCommand())) {
      return tombstone(null);
    }
    StoredFailure failure = ResultCommand.decode(requireCommand()).failure();
    return tombstone(failure == null ? ExternalCallEnding.RESULT : ExternalCallEnding.of(failure));
  }

  /**
   * Returns the tombstone that removes this timer.
   *
   * @param reason why the work has ended, or null for a timer or message that has run normally
   */
  public TimerRecord tombstone(@Nullable ExternalCallEnding reason) {
    return new TimerRecord(
        machineId,
        new MachineLogic.Timer(timer.key(), /* command= */ null, /* delayMs= */ -1, /* atMs= */ -1),
        startedMs,
        null,
        reason);
  }

  /** Returns the record's value, or null for a tombstone. */
  public @Nullable ByteBuffer encodeValue() {
    if (timer.command() == null) {
      return null;
    }
    FieldWriter out =
        new FieldWriter()
            .writeVarlong(progress == null ? VERSION_WITHOUT_PROGRESS : VERSION)
            .writeVarlong(startedMs);
    out.writeVarlong(timer.delayMs()).writeVarlong(timer.atMs());
    if (progress != null) {
      progress.writeTo(out);
    }
    return timer.command().writeAsLastField(out.writeString(machineId).writeString(timer.key()));
  }

  /** Decodes a timer, whose command shares its bytes with {@code value}. */
  public static TimerRecord read(ByteBuffer value) {
    FieldReader in = new FieldReader(value);
    int version = (int) in.readVarlong();
    NewerFormatException.checkVersion("timer", version, VERSION);
    long startedMs = in.readVarlong();
    long delayMs = in.readVarlong();
    long atMs = in.readVarlong();
    ExternalCallProgress progress = version == VERSION ? ExternalCallProgress.read(in) : null;
    String machineId = in.readString();
    String key = in.readString();
    return new TimerRecord(
        machineId,
        new MachineLogic.Timer(key, Payload.read(in), delayMs, atMs),
        startedMs,
        progress,
        null);
  }
}
