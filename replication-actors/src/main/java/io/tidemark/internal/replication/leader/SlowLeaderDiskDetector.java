package io.tidemark.internal.replication.leader;

import io.tidemark.internal.time.Deadlines;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.PauseAwareTimer;

/**
 * Detects that a leader's own disk is delaying commits, so that leadership can move to a healthier
 * node. Followers write each append in parallel with the leader, so the leader can compare its
 * write time with theirs. If all disks are equally slow, nothing is reported, because a failover
 * would not help.
 */
public final class SlowLeaderDiskDetector {
  private static final long NEVER = -1;

  private final LogWriter writer;
  private final long leastNanos;
  private final PauseAwareTimer timer = new PauseAwareTimer();

  /** How long the followers needed for the append in flight. */
  private long followersNanos = NEVER;

  private boolean lags;

  /** The total duration of the consecutive slow writes that preceded the write in flight. */
  private long earlierNanos;

  /**
   * Creates a detector that times the writes of this log.
   *
   * @param leastNanos the disk lags if it needs at least this much longer than the followers
   */
  public SlowLeaderDiskDetector(LogWriter writer, long leastNanos) {
    this.writer = writer;
    this.leastNanos = leastNanos;
  }

  /**
   * Returns whether the leader's disk is taking much longer for the append in flight than the
   * followers did.
   *
   * @param followersEnd the offset up to which the followers that could replace this leader have
   *     flushed their logs
   */
  public boolean lags(long followersEnd, long now) {
    if (!lags && haveWholeAppend(followersEnd)) {
      if (followersNanos == NEVER) {
        followersNanos = Math.max(0, now - writer.startedAt());
        timer.start(now);
      }
      lags = timer.isOver(PauseAwareTimer.limit(leastNanos, followersNanos), now);
    } else if (!lags) {
      followersNanos = NEVER;
    }
    return lags;
  }

  /**
   * Returns whether the followers have the entire append in flight. Under load, one append spans
   * several fetches, and timing only a part of it would make the leader's disk look slow.
   */
  private boolean haveWholeAppend(long followersEnd) {
    return writer.isBusy()
        && followersEnd > writer.log().endOffset()
        && followersEnd >= writer.withInFlight().endOffset();
  }

  /**
   * Returns when the current series of slow writes began, leaving out the idle time between them.
   */
  public long slowSince() {
    return writer.startedAt() - earlierNanos;
  }

  /**
   * Adds a finished write to the series of slow writes, or ends that series. Only appends can be
   * compared with the followers, so any other write is judged by its duration alone.
   */
  public void persisted(LogEvent event) {
    long took = writer.lastWriteNanos();
    boolean wasSlow = event instanceof LogEvent.BatchesAppended ? lags : took > leastNanos;
    earlierNanos = wasSlow ? earlierNanos + took : 0;
    followersNanos = NEVER;
    lags = false;
  }

  /** Returns when {@link #lags} must be called again. */
  public long nextDeadline() {
    return lags || followersNanos == NEVER ? Deadlines.NEVER : timer.nextLook();
  }
}
