package io.tidemark.internal.quorum.model;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogEvent.VoteRecorded;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.replication.LogWriter;
import java.util.function.Consumer;

/**
 * Writes a controller quorum member's election state (epoch, vote, leader and initial voters) to
 * disk, and delays dependent actions until the write is durable. This state is called a promise
 * here, because a member that announced it and then forgot it in a crash could help to elect two
 * leaders.
 *
 * <p>Invariants: (1) An action that depends on a promise runs only when the promise is on disk
 * (Raft §5.2: persistent state before any answer). (2) A new role, such as follower or leader,
 * begins only when no write of the previous role is in progress.
 */
public final class VoteStore {
  /**
   * The number of consecutive writes in an election: a vote, the winner's election state, and the
   * start of its epoch.
   */
  private static final int ELECTION_WRITES = 3;

  private static final long SLOWEST_WRITE_NANOS = 5_000_000_000L;

  private LogWriter writer;
  private QuorumVote vote = QuorumVote.NONE;
  private Consumer<QuorumStep> continuation;

  public void recovered(LogState log) {
    writer = new LogWriter(log);
    vote = log.vote();
  }

  public LogWriter writer() {
    return writer;
  }

  /**
   * The time to add to a timeout that waits for other members' disks, estimated from the local
   * disk. With fixed timeouts, no election could finish while all disks are slow.
   */
  public long slowDiskNanos() {
    return ELECTION_WRITES * Math.min(SLOWEST_WRITE_NANOS, writer.usualWriteNanos());
  }

  public QuorumVote vote() {
    return vote;
  }

  /** Returns whether a promise is being written, so that all other inputs must wait. */
  public boolean isPending() {
    return writer == null || continuation != null;
  }

  /** Runs {@code then} when {@code next} is durable, or immediately if it already is. */
  public void keep(QuorumVote next, QuorumStep step, Consumer<QuorumStep> then) {
    if (next.equals(vote)) {
      whenWriterIdle(step, then);
    } else {
      vote = next;
      record(new VoteRecorded(next), step, then);
    }
  }

  /** Drops the queued events of a role that has ended. */
  public void dropQueued() {
    if (writer != null) {
      writer.dropQueued();
    }
  }

  /** The log has failed, so pending promises will never be durable. */
  public void abandon() {
    continuation = null;
  }

  /** Writes the event, and runs {@code then} when it is durable. */
  public void record(LogEvent event, QuorumStep step, Consumer<QuorumStep> then) {
    step.replicate(out -> writer.write(event, out));
    whenWriterIdle(step, then);
  }

  private void whenWriterIdle(QuorumStep step, Consumer<QuorumStep> then) {
    if (writer.isBusy()) {
      continuation = then;
    } else {
      then.accept(step);
    }
  }

  /**
   * Handles a finished write. Returns its event for the current role to process, or null if a role
   * change was waiting for the write.
   */
  public LogEvent persisted(LogState log, QuorumStep step) {
    LogEvent[] written = new LogEvent[1];
    step.replicate(out -> written[0] = writer.persisted(log, out));
    if (continuation == null) {
      return written[0];
    }
    if (!writer.isBusy()) {
      Consumer<QuorumStep> then = continuation;
      continuation = null;
      then.accept(step);
    }
    return null;
  }
}
