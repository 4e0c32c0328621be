package io.tidemark.internal.entityjournal.store;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.EntityHeads;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Result;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Attaches a deadline to each command, such as an append of events, that a node sends to one
 * partition of the replicated journal. This class is thread-safe.
 *
 * <p>A write that has timed out may still be in the network, and must not be stored after its
 * entity has recovered on another node. The leader therefore rejects the write after the deadline,
 * which falls shortly before the caller's timeout (J3). Deadlines use the clock of the leader's
 * record timestamps, which this class learns from the reply to each recovery, so the local wall
 * clock does not matter.
 *
 * <p>A command that was reported as failed can still run if its deadline has not passed, or if it
 * was sent without one because the leader's clock was not yet known. A recovering entity that
 * merely read its highest sequence number could miss that write. After a failure, this class
 * therefore makes recoveries ask for that sequence number with a command, which is ordered with the
 * writes, until a later command has succeeded. That is enough because a node numbers its commands,
 * and the leader never runs an earlier command after a later one (M5).
 */
public final class CommandDeadlines {
  private static final long UNKNOWN = Long.MIN_VALUE;

  private final LongSupplier nanoClock;
  private final Function<JournalCommand, CompletionStage<Result>> sendToLeader;

  /**
   * The leader's clock minus this node's monotonic clock. A slow reply makes it smaller, which is
   * safe.
   */
  private volatile long leaderClockOffsetMs = UNKNOWN;

  private final AtomicLong failedCommands = new AtomicLong();

  /** How many of the failed commands can no longer run. */
  private final AtomicLong supersededCommands = new AtomicLong();

  public CommandDeadlines(
      LongSupplier nanoClock, Function<JournalCommand, CompletionStage<Result>> sendToLeader) {
    this.nanoClock = nanoClock;
    this.sendToLeader = sendToLeader;
  }

  /**
   * Sends a command to the leader, with a deadline shortly before the caller's timeout, and keeps
   * track of whether it fails.
   */
  public CompletionStage<Result> run(JournalCommand command, long timeoutNanos) {
    long failedBefore = failedCommands.get();
    // The last sixth of the timeout is a margin for clock differences between leaders.
    return sendAttempt(
            command, NANOSECONDS.toMillis(timeoutNanos) * 5 / 6, /* isFirstAttempt= */ true)
        .whenComplete(
            (result, failure) -> {
              if (failure == null) {
                supersededCommands.accumulateAndGet(failedBefore, Math::max);
              } else {
                failedCommands.incrementAndGet();
              }
            });
  }

  /**
   * Reads where a recovering entity's stored data ends, and learns the leader's time from the
   * response. Returns empty if a command that was reported as failed could still run after the
   * read.
   */
  public CompletionStage<Optional<EntityHeads>> readHeads(
      Supplier<CompletionStage<Optional<EntityHeads>>> read) {
    long superseded = supersededCommands.get();
    if (failedCommands.get() > superseded) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return read.get()
        .thenApply(
            heads -> {
              heads.ifPresent(it -> learnLeaderTime(it.timeMs()));
              // The read has waited for earlier commands, and one of them may have failed.
              return heads.filter(it -> failedCommands.get() == superseded);
            });
  }

  private void learnLeaderTime(long timeMs) {
    leaderClockOffsetMs = timeMs - NANOSECONDS.toMillis(nanoClock.getAsLong());
  }

  /** Attaches a deadline on the leader's clock to a command, unless that clock is not yet known. */
  private JournalCommand withDeadline(JournalCommand command, long validForMs) {
    long clockOffsetMs = leaderClockOffsetMs;
    if (clockOffsetMs == UNKNOWN) {
      return command;
    }
    long leaderTimeMs = NANOSECONDS.toMillis(nanoClock.getAsLong()) + clockOffsetMs;
    return new JournalCommand.WithDeadline(leaderTimeMs + validForMs, command);
  }

  /**
   * Sends a command with a deadline. If the first attempt reaches the leader too late, it sends the
   * command once more.
   */
  private CompletionStage<Result> sendAttempt(
      JournalCommand command, long validForMs, boolean isFirstAttempt) {
    return sendToLeader
        .apply(withDeadline(command, validForMs))
        .thenCompose(
            result -> {
              if (result.position() >= 0) {
                learnLeaderTime(result.timeMs());
              }
              // A rejection has a position only if the command missed its deadline.
              if (result.accepted() || result.position() < 0) {
                return CompletableFuture.completedFuture(result);
              }
              if (!isFirstAttempt) {
                throw new JournalException(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "the request reached the leader too late. Nothing was written. Check the cluster with bin/tidemark status");
              }
              // The deadline passed although the caller is still waiting, as after a jump of the
              // leader's clock or an outage. Nothing was written, so retry once with a new
              // deadline.
              return sendAttempt(command, validForMs, /* isFirstAttempt= */ false);
            });
  }
}
