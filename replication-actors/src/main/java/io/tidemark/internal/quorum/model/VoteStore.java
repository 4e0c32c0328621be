package io.tidemark.internal.quorum.model;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogEvent.VoteRecorded;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.replication.LogWriter;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a controller quorum member's election state (epoch, vote, leader and initial voters) to
 * disk, and delays dependent actions until the write is durable. A member that announced this state
 * and then forgot it in a crash could help to elect two leaders.
 *
 * <p>Invariants: (1) An action that depends on election state runs only when that state is on disk
 * (Raft §5.2: persistent state before any response). (2) A new role, such as follower or leader,
 * begins only when no write of the previous role is in progress.
 */
public final class VoteStore {
  /**
   * The number of consecutive writes in an election: a vote, the winner's election state, and the
   * start of its epoch.
   */
  private static final int ELECTION_WRITES = 3;

  private static final long SLOWEST_WRITE_NANOS = SECONDS.toNanos(5);

  private @Nullable LogWriter writer;
  private QuorumVote vote = QuorumVote.NONE;

  /** The action that runs when all writes have finished, or null if none is waiting. */
  private @Nullable Consumer<QuorumStep> continuation;

  public void handleLogRecovered(LogState log) {
    writer = new LogWriter(log);
    vote = log.vote();
  }

  /** Returns whether the metadata log has been recovered at least once. */
  public boolean isRecovered() {
    return writer != null;
  }

  /** Returns the writer of the metadata log, which must have been recovered. */
  public LogWriter writer() {
    if (writer == null) {
      throw new IllegalStateException("the metadata log has not been recovered yet");
    }
    return writer;
  }

  /**
   * Returns the time to add to a timeout that waits for other members' disks, estimated from the
   * local disk. With fixed timeouts, no election could finish while all disks are slow.
   */
  public long slowDiskNanos() {
    return ELECTION_WRITES * Math.min(SLOWEST_WRITE_NANOS, writer().usualWriteNanos());
  }

  /** Returns the latest election state, which may still be on its way to the disk. */
  public QuorumVote vote() {
    return vote;
  }

  /**
   * Returns whether other inputs must wait, because the log is not recovered yet or a change of
   * role is waiting for the disk.
   */
  public boolean isPending() {
    return writer == null || continuation != null;
  }

  /**
   * Writes the election state if it has changed, and runs {@code whenDurable} once it and all
   * earlier writes are durable, which may be immediately.
   */
  public void persistVote(QuorumVote newVote, QuorumStep step, Consumer<QuorumStep> whenDurable) {
    if (newVote.equals(vote)) {
      whenWriterIdle(step, whenDurable);
    } else {
      vote = newVote;
      persist(new VoteRecorded(newVote), step, whenDurable);
    }
  }

  /** Drops the queued events of a role that has ended. */
  public void dropQueuedWrites() {
    if (writer != null) {
      writer.dropQueued();
    }
  }

  /**
   * Discards the action that waits for the disk, because the log has failed or the member has
   * stopped.
   */
  public void cancelPendingAction() {
    continuation = null;
  }

  /** Writes the event, and runs {@code whenDurable} when it is durable. */
  public void persist(LogEvent event, QuorumStep step, Consumer<QuorumStep> whenDurable) {
    step.replicate(out -> writer().write(event, out));
    whenWriterIdle(step, whenDurable);
  }

  private void whenWriterIdle(QuorumStep step, Consumer<QuorumStep> whenDurable) {
    if (writer().isBusy()) {
      continuation = whenDurable;
    } else {
      whenDurable.accept(step);
    }
  }

  /**
   * Handles a finished write. Returns its event for the current role to process, or null if a role
   * change was waiting for the write.
   */
  public @Nullable LogEvent handlePersisted(LogState log, QuorumStep step) {
    LogEvent[] written = new LogEvent[1];
    step.replicate(out -> written[0] = writer().completeWrite(log, out));
    if (continuation == null) {
      return written[0];
    }
    if (!writer().isBusy()) {
      Consumer<QuorumStep> whenDurable = continuation;
      continuation = null;
      whenDurable.accept(step);
    }
    return null;
  }
}
