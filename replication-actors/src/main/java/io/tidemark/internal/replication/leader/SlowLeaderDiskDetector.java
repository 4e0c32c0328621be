package io.tidemark.internal.replication.leader;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.PauseAwareTimer;
import io.tidemark.internal.time.Deadlines;

/**
 * Detects that a leader's own disk is delaying commits, so that leadership can move to a healthier
 * node. Followers write each append in parallel with the leader, so the leader can compare its
 * write time with theirs. If all disks are equally slow, nothing is reported, because a failover
 * would not help.
 */
public final class SlowLeaderDiskDetector {
  private static final long NOT_MEASURED = -1;

  private final LogWriter writer;
  private final long minDelayNanos;
  private final PauseAwareTimer timer = new PauseAwareTimer();

  /** How long the followers needed for the append in flight. */
  private long followersNanos = NOT_MEASURED;

  private boolean lagging;

  /** The total duration of the consecutive slow writes that preceded the write in flight. */
  private long earlierSlowWritesNanos;

  /**
   * Creates a detector that times the writes of this log.
   *
   * @param minDelayNanos the disk lags if it needs at least this much longer than the followers
   */
  public SlowLeaderDiskDetector(LogWriter writer, long minDelayNanos) {
    this.writer = writer;
    this.minDelayNanos = minDelayNanos;
  }

  /**
   * Returns whether the leader's disk is taking much longer for the append in flight than the
   * followers did.
   *
   * @param followersEnd the offset up to which the followers that could replace this leader have
   *     flushed their logs
   */
  public boolean isLagging(long followersEnd, long now) {
    if (!lagging && followersHaveWholeAppend(followersEnd)) {
      if (followersNanos == NOT_MEASURED) {
        followersNanos = Math.max(0, now - writer.writeStartNanos());
        timer.start(now);
      }
      lagging =
          timer.hasExpired(PauseAwareTimer.timeoutNanosAfter(minDelayNanos, followersNanos), now);
    } else if (!lagging) {
      followersNanos = NOT_MEASURED;
    }
    return lagging;
  }

  /**
   * Returns whether the followers have the entire append in flight. Under load, one append spans
   * several fetches, and timing only a part of it would make the leader's disk look slow.
   */
  private boolean followersHaveWholeAppend(long followersEnd) {
    return writer.isBusy()
        && followersEnd > writer.log().endOffset()
        && followersEnd >= writer.withInFlight().endOffset();
  }

  /**
   * Returns when the current series of slow writes began, leaving out the idle time between them.
   */
  public long slowSinceNanos() {
    return writer.writeStartNanos() - earlierSlowWritesNanos;
  }

  /**
   * Adds a finished write to the series of slow writes, or ends that series. Only appends can be
   * compared with the followers, so any other write is judged by its duration alone.
   */
  public void handlePersisted(LogEvent event) {
    long durationNanos = writer.lastWriteNanos();
    boolean wasSlow =
        event instanceof LogEvent.BatchesAppended ? lagging : durationNanos > minDelayNanos;
    earlierSlowWritesNanos = wasSlow ? earlierSlowWritesNanos + durationNanos : 0;
    followersNanos = NOT_MEASURED;
    lagging = false;
  }

  /** Returns when {@link #lagging} must be called again. */
  public long nextDeadline() {
    return lagging || followersNanos == NOT_MEASURED ? Deadlines.NEVER : timer.nextPollNanos();
  }
}
