package io.tidemark.internal.replication;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.ArrayDeque;
import java.util.Deque;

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
  /** How long the process may have to run after a pause to read the messages that have queued. */
  private static final long BACKLOG_NANOS = MILLISECONDS.toNanos(250);

  /** The messages that have queued since a pause began, and the running time when all are read. */
  private record Backlog(long sinceNanos, long readByRunningNanos) {}

  /** The backlogs that may not have been read yet, oldest first. */
  private final Deque<Backlog> backlogs = new ArrayDeque<>();

  private long pausedNanos;

  /** Records a pause that has just ended. Call this before handling the first input after it. */
  public void recordPause(long pauseNanos, long nowNanos) {
    pausedNanos += pauseNanos;
    dropReadBacklogs(nowNanos);
    backlogs.add(new Backlog(nowNanos - pauseNanos, runningNanos(nowNanos) + BACKLOG_NANOS));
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
    dropReadBacklogs(nowNanos);
    return backlogs.isEmpty() ? nowNanos : backlogs.getFirst().sinceNanos();
  }

  private void dropReadBacklogs(long nowNanos) {
    while (!backlogs.isEmpty()
        && backlogs.getFirst().readByRunningNanos() <= runningNanos(nowNanos)) {
      backlogs.removeFirst();
    }
  }
}
