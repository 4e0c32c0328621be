package io.tidemark.machine.internal.core.model;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.machine.internal.core.call.ExternalCallEnding;
import io.tidemark.machine.internal.core.call.ExternalCallProgress;
import io.tidemark.machine.internal.core.call.StoredFailure;
import java.nio.ByteBuffer;

/**
 * The log record that starts a state machine's durable timer, or the tombstone that ends it. Each
 * timer has its own record key and contains the command to run, so it survives the compaction of
 * the state machine's events. External calls and failed messages are stored in this format too.
 *
 * @param id the ID of the state machine that owns the timer
 * @param startedMs when the timer was started, in {@link MonotonicClusterTime}, a clock that
 *     continues across the partition's failovers and restarts and is independent of wall clocks
 * @param progress an external call's ID and failed attempts; null unless the record holds such a
 *     call or its result
 * @param ending why the work has ended; null unless the record is the tombstone of an external
 *     call, or of other work that was cancelled or discarded
 */
public record TimerRecord(
    String id,
    MachineLogic.Timer timer,
    long startedMs,
    @Nullable ExternalCallProgress progress,
    @Nullable ExternalCallEnding ending) {
  public static final char KIND = 't';

  /** The latest format version, which is used only for records with an external call's progress. */
  private static final int VERSION = 2;

  private static final int WITHOUT_PROGRESS = 1;

  public TimerRecord(String id, MachineLogic.Timer timer, long startedMs) {
    this(id, timer, startedMs, null, null);
  }

  /**
   * Returns the timer that hands the failure of a discarded message to its sender, in the sender's
   * own partition.
   *
   * @param offset the log offset at which the timer is appended, which makes its key unique
   */
  public static TimerRecord ofFailure(String id, ResultCommand failure, long offset, long nowMs) {
    return new TimerRecord(
        id,
        MachineLogic.Timer.immediate("tidemark.failure." + offset, failure.toCommand()),
        nowMs);
  }

  /** Returns the command of a record that is known not to be a tombstone. */
public Payload requireCommand() {
Payload command = timer.command();
if (command == null) { throw new IllegalStateException("the tombstone of a timer has no command"); }
return command;
}

/** Returns the call's ID and failed attempts, for a record that is known to hold an external call or its outcome. */
public ExternalCallProgress requireProgress() {
if (progress == null) { throw new IllegalStateException("the record of an external call must hold its progress"); }
return progress;
}

/** Returns an upper bound for the size of this record in the log. */
public long sizeInBytes() {
ByteBuffer value = value();
int valueBytes = value == null ? 0 : value.remaining();
return (long) MachineRecords.RECORD_BYTES + key().remaining() + valueBytes;
}

public static ByteBuffer keyOf(String id, String name) {
    return MachineRecords.key(KIND, id, name);
  }

  public ByteBuffer key() {
    return keyOf(id, timer.key());
  }

  /** Returns the tombstone that removes this timer once its command has run. */
  public TimerRecord cancellation() {
    if (progress == null || !ResultCommand.isOne(requireCommand())) {
      return endedAs(null);
    }
    StoredFailure failure = ResultCommand.of(requireCommand()).failure();
    return endedAs(failure == null ? ExternalCallEnding.RESULT : ExternalCallEnding.of(failure));
  }

  /**
   * Returns the tombstone that removes this timer.
   *
   * @param how why the work has ended, or null for a timer or message that has run normally
   */
  public TimerRecord endedAs(@Nullable ExternalCallEnding how) {
    return new TimerRecord(
        id, new MachineLogic.Timer(timer.key(), /* command= */ null, /* delayMs= */ -1, /* atMs= */ -1), startedMs, null, how);
  }

  /** Returns the record's value, or null for a tombstone. */
  public @Nullable ByteBuffer value() {
    if (timer.command() == null) {
      return null;
    }
    FieldWriter out =
        new FieldWriter().number(progress == null ? WITHOUT_PROGRESS : VERSION).number(startedMs);
    out.number(timer.delayMs()).number(timer.atMs());
    if (progress != null) {
      progress.writeTo(out);
    }
    return timer.command().end(out.text(id).text(timer.key()));
  }

  /** Decodes a timer, whose command shares its bytes with {@code value}. */
  public static TimerRecord read(ByteBuffer value) {
    FieldReader in = new FieldReader(value);
    int version = (int) in.number();
    NewerFormatException.check("timer", version, VERSION);
    long startedMs = in.number();
    long delayMs = in.number();
    long atMs = in.number();
    ExternalCallProgress progress = version == VERSION ? ExternalCallProgress.read(in) : null;
    String id = in.text();
    String key = in.text();
    return new TimerRecord(
        id,
        new MachineLogic.Timer(key, Payload.read(in), delayMs, atMs),
        startedMs,
        progress,
        null);
  }
}
