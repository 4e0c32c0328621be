package io.tidemark.internal.log.actor;

import akka.Done;
import akka.actor.Cancellable;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes a snapshot of the state of a replica's log when the node stops gracefully, so that the next
 * start need not replay the events since the last periodic snapshot. It runs as a task of Akka's
 * coordinated shutdown, and skips a log that has grown by less than 256 KiB. The log's actor cannot
 * take the snapshot as it stops, because it is stopped together with its parent and gets no message
 * first.
 */
final class ShutdownSnapshot {
  /**
   * The growth of the log from which a snapshot is taken. Replaying less is cheaper than a
   * snapshot.
   */
  private static final long MIN_BYTES = 256 << 10;

  /**
   * Limits the wait for the snapshot, so that a slow disk cannot hold up the leadership handoff.
   */
  private static final long TIMEOUT_MS = 1_000;

  private long bytesSinceSnapshot;
  private @Nullable Cancellable shutdownTask;

  /** The state to save, or null. Only this field is read outside the log's actor. */
  private volatile @Nullable LogState stateToSave;

  /** Adds the task that takes the snapshot to Akka's coordinated shutdown. */
  void register(ActorSystem<?> system, String persistenceId, String snapshotPluginId) {
    shutdownTask =
        CoordinatedShutdown.get(system)
            .addCancellableTask(
                CoordinatedShutdown.PhaseServiceStop(),
                "tidemark-log-snapshot",
                () -> save(system, persistenceId, snapshotPluginId));
  }

  /**
   * Stores the snapshot, if one is needed. The result completes within a second, and never fails.
   */
  private CompletionStage<Done> save(
      ActorSystem<?> system, String persistenceId, String snapshotPluginId) {
    LogState state = stateToSave;
    if (state == null) {
      return CompletableFuture.completedFuture(Done.done());
    }
    // If the snapshot fails, the next start merely replays more events.
    return DirectSnapshotWriter.save(state, persistenceId, snapshotPluginId, system)
        .handle((saved, failure) -> Done.done())
        .toCompletableFuture()
        .completeOnTimeout(Done.done(), TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  /**
   * Adds the batches of a written or replayed event to the bytes that the next start would replay.
   */
  void countBytes(LogEvent event) {
    if (event instanceof LogEvent.BatchesAppended appended) {
      bytesSinceSnapshot += appended.batches().remaining();
    } else if (event instanceof LogEvent.BatchesCompacted compacted) {
      bytesSinceSnapshot += compacted.content().buffer().remaining();
    }
  }

  /**
   * Remembers the state as the one to save at shutdown, if the log has grown enough since its last
   * snapshot.
   */
  void updateState(LogState state) {
    stateToSave = bytesSinceSnapshot < MIN_BYTES ? null : state;
  }

  /**
   * Notes that a regular snapshot was stored, so that none is needed at shutdown until the log
   * grows again.
   */
  void handleSnapshotSaved() {
    bytesSinceSnapshot = 0;
    stateToSave = null;
  }

  /** Removes the task from the coordinated shutdown, if it was registered. */
  void cancel() {
    if (shutdownTask != null) {
      shutdownTask.cancel();
    }
  }
}
