package io.tidemark.internal.replication.leader;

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

  /** The duration of the slow writes in a row before the one in flight. */
  private long earlierNanos;

  /**
   * @param leastNanos the disk lags if it needs at least this much longer than the followers
   */
  public SlowLeaderDiskDetector(LogWriter writer, long leastNanos) {
    this.writer = writer;
    this.leastNanos = leastNanos;
  }

  /**
   * Returns whether the disk lags with the append in flight.
   *
   * @param followersEnd the followers that could do without this leader have flushed up to here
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

  /** Under load, one append is as large as several fetches. A part of it is no fair comparison. */
  private boolean haveWholeAppend(long followersEnd) {
    return writer.isBusy()
        && followersEnd > writer.log().endOffset()
        && followersEnd >= writer.withInFlight().endOffset();
  }

  /** Since when each write has been slow, without the idle time between them. */
  public long slowSince() {
    return writer.startedAt() - earlierNanos;
  }

  /** Followers get only appends, so any other write is judged by its duration alone. */
  public void persisted(LogEvent event) {
    long took = writer.lastWriteNanos();
    boolean wasSlow = event instanceof LogEvent.BatchesAppended ? lags : took > leastNanos;
    earlierNanos = wasSlow ? earlierNanos + took : 0;
    followersNanos = NEVER;
    lags = false;
  }

  public long nextDeadline() {
    return lags || followersNanos == NEVER ? Long.MAX_VALUE : timer.nextLook();
  }
}
