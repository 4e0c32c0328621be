package io.tidemark.machines.internal.core.model;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A clock that counts the milliseconds for which a partition has been running, across failovers and
 * restarts (M13). Timer delays and the retention of idempotency keys use it, so that a jump of a
 * wall clock cannot, for example, expire a lock early.
 *
 * <p>The leader occasionally writes the clock's reading to the log. Each replica continues from the
 * last logged reading with its own monotonic clock.
 *
 * <p>Invariant: the difference between two logged readings never exceeds the real time between
 * them. The clock can lose time, for example while all replicas are down, so a delay may end late
 * but not early.
 */
public final class MonotonicClusterTime {
  public static final char KIND = 'w';

  private static final ByteBuffer KEY = MachineRecords.key(KIND, "", "").asReadOnlyBuffer();

  // A restart loses the time since the last logged reading. Logging this often keeps the loss to a
  // sixteenth of the shortest remaining wait, within the interval limits below.
  private static final int READINGS_PER_WAIT = 16;
  private static final long MIN_INTERVAL_MS = SECONDS.toMillis(1);
  private static final long MAX_INTERVAL_MS = MINUTES.toMillis(1);

  private final ReplicatedStateContext context;

  /** The reading that this clock had at the local monotonic time {@link #readAtNanos}. */
  private long readingMs;

  private long readAtNanos;
  private long lastLoggedMs;
  private boolean isLeader;

  public MonotonicClusterTime(ReplicatedStateContext context) {
    this.context = context;
    this.readAtNanos = context.nowNanos();
  }

  public long nowMs() {
    return readingMs + NANOSECONDS.toMillis(Math.max(0, context.nowNanos() - readAtNanos));
  }

  public void setLeading(boolean isLeading) {
    isLeader = isLeading;
  }

  /**
   * Sets a follower's clock to a reading from the log. That may set the clock back, which is
   * necessary because the leader's delays count from that reading.
   */
  public void adoptLoggedReading(long loggedMs) {
    if (!isLeader) {
      readingMs = loggedMs;
      readAtNanos = context.nowNanos();
    }
  }

  /**
   * Sets a follower's clock to the reading in a committed record. The leader ignores its own
   * records.
   */
  public void apply(Record record) {
    if (!isLeader) {
      lastLoggedMs = new FieldReader(record.requireValue()).readVarlong();
      adoptLoggedReading(lastLoggedMs);
    }
  }

  /**
   * Appends the clock's reading to the log if it is time to. The readings in the records of timers
   * and idempotency keys are not enough, because compaction may remove them.
   *
   * @param nextDeadlineMs the earliest deadline on this clock, or {@code NEVER}, in which case
   *     nothing is written
   */
  public void logReadingIfDue(long nextDeadlineMs, ReplicatedStateLog log) {
    long nowMs = nowMs();
    long intervalMs = Math.max(MIN_INTERVAL_MS, (nextDeadlineMs - nowMs) / READINGS_PER_WAIT);
    if (nextDeadlineMs != NEVER && nowMs - lastLoggedMs >= Math.min(intervalMs, MAX_INTERVAL_MS)) {
      lastLoggedMs = nowMs;
      log.append(KEY, new FieldWriter().writeVarlong(nowMs).toBuffer(), List.of(), null);
      log.endGroup();
    }
  }

  /**
   * Saves the reading in the replica's checkpoint file. The time until the restart does not count.
   */
  public void writeCheckpoint(CheckpointWriter out) {
    out.fields.writeVarlong(nowMs()).writeVarlong(lastLoggedMs);
  }

  public void readCheckpoint(CheckpointReader in) {
    adoptLoggedReading(in.fields.readVarlong());
    lastLoggedMs = in.fields.readVarlong();
  }
}
