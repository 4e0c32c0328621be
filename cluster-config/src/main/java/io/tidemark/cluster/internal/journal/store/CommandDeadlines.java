package io.tidemark.cluster.internal.journal.store;

import io.tidemark.cluster.internal.journal.JournalCommand;
import io.tidemark.cluster.internal.journal.JournalCommand.Result;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Attaches a deadline to each command that a node sends to one partition of the replicated journal.
 * This class is thread-safe.
 *
 * <p>A write that has timed out may still be in the network, and must not be stored after its
 * entity has recovered on another node. The leader therefore rejects it after the deadline, which
 * falls shortly before the caller's timeout (J3). Deadlines use the clock of the leader's record
 * timestamps, which this class learns from the reply to each recovery, so the local wall clock does
 * not matter.
 */
public final class CommandDeadlines {
  private static final long UNKNOWN = Long.MIN_VALUE;
  private static final long MS = 1_000_000;

  private final LongSupplier nanos;
  private final Function<JournalCommand, CompletionStage<Result>> leader;

  /** The log's time minus the monotonic one. A slow reply makes it smaller, which is safe. */
  private volatile long aheadMs = UNKNOWN;

  public CommandDeadlines(
      LongSupplier nanos, Function<JournalCommand, CompletionStage<Result>> leader) {
    this.nanos = nanos;
    this.leader = leader;
  }

  public CompletionStage<Result> run(JournalCommand command, long timeoutNanos) {
    // The last sixth of the timeout is a margin for clock differences between leaders.
    return run(command, timeoutNanos / MS * 5 / 6, true);
  }

  private CompletionStage<Result> run(JournalCommand command, long validMs, boolean isFirst) {
    long ahead = aheadMs;
    return leader
        .apply(
            ahead == UNKNOWN
                ? command
                : new JournalCommand.WithDeadline(
                    nanos.getAsLong() / MS + ahead + validMs, command))
        .thenCompose(
            result -> {
              if (result.position() >= 0) {
                aheadMs = result.timeMs() - nanos.getAsLong() / MS;
              }
              if (result.accepted() || result.position() < 0) {
                return CompletableFuture.completedFuture(result);
              }
              if (!isFirst) {
                throw new JournalException(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "the call has reached the leader too late. Nothing was written. Check the cluster with bin/tidemark status");
              }
              // The caller still waits: the log's time has jumped, or a leader has just returned.
              return run(command, validMs, false);
            });
  }
}
