package io.tidemark.internal.replication;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

/**
 * Corrects the times of a peer's messages for pauses of this process, such as garbage collections.
 *
 * <p>A pause misleads in two ways. A live peer seems silent, because its messages could not be
 * read. And a peer that died during the pause seems alive, because its last messages are read only
 * afterwards. A decision that needs a peer to be <em>silent</em> therefore measures with {@link
 * #runningNanos}, which leaves the pauses out. A decision that needs a peer to be <em>alive</em>
 * measures real time since {@link #earliestArrivalNanos}. Right after a long pause, a peer is
 * neither, and both kinds of decision wait.
 */
public final class ProcessPauses {
  /** How long the process may need after a pause to read the messages that have queued up. */
  private static final long BACKLOG_NANOS = MILLISECONDS.toNanos(250);

  private long pausedNanos;
  private long backlogSinceNanos;
  private long backlogUntilNanos = Long.MIN_VALUE;

  /** Records a pause that has just ended. Call this before handling the first input after it. */
  public void recordPause(long pauseNanos, long nowNanos) {
    pausedNanos += pauseNanos;
    // The backlog of the previous pause may not have been read yet when this pause began.
    backlogSinceNanos = earliestArrivalNanos(nowNanos - pauseNanos);
    backlogUntilNanos = nowNanos + BACKLOG_NANOS;
  }

  /** Returns the total duration of all pauses so far. */
  public long pausedNanos() {
    return pausedNanos;
  }

  /** Returns the current time on a clock that stands still during the pauses. */
  public long runningNanos(long nowNanos) {
    return nowNanos - pausedNanos;
  }

  /** Returns the earliest time at which a message that is being read now may have arrived. */
  public long earliestArrivalNanos(long nowNanos) {
    return nowNanos < backlogUntilNanos ? backlogSinceNanos : nowNanos;
  }
}
