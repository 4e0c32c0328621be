package io.tidemark.internal.standby.checkpoint;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorRequestSender;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.stream.CheckpointStore;
import io.tidemark.internal.stream.StateCheckpoint;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a replica of a state machine or journal partition writes or deletes its checkpoint.
 * A checkpoint is a saved copy of the in-memory indexes that the replica has built from its log, so
 * that a restart need not replay the whole log. A new checkpoint is written when the log has grown
 * by at least 16 MiB and by at least the size of a checkpoint, when the node stops gracefully, and
 * when the log has been compacted beyond the stored checkpoint's offset.
 *
 * <p>The last rule has two reasons. A checkpoint contains application data, such as replies to
 * commands and the IDs of entities, which must not stay on disk after compaction has erased it from
 * the log. And the next compaction may remove tombstones that the old checkpoint has not seen,
 * which would make that checkpoint unusable. If the old checkpoint cannot be replaced within 30
 * seconds, it is deleted.
 *
 * <p>Invariant: at most one write or deletion runs at a time, so they take effect in order.
 */
public final class CheckpointScheduler {
  /**
   * Once the log is compacted beyond a checkpoint, the checkpoint is deleted unless it is replaced
   * in this time.
   */
  private static final long REPLACE_WITHIN_NANOS = SECONDS.toNanos(30);

  private static final long RETRY_BACKOFF_NANOS = SECONDS.toNanos(10);
  private static final long POLL_INTERVAL_NANOS = SECONDS.toNanos(2);

  /**
   * Says where and how often a replica writes checkpoints.
   *
   * @param store holds the checkpoint, or is null for a replica without checkpoints
   * @param intervalBytes the minimum size of the keys and values that are applied between two
   *     periodic checkpoints
   */
  public record Setup(@Nullable CheckpointStore store, long intervalBytes) {
    public static final Setup NONE = new Setup(null, 0);
  }

  /** The state that is saved. */
  public interface Source {
    /** Returns the offset below which all records are applied. */
    long appliedOffset();

    /**
     * Returns whether the state may replace the stored checkpoint. Among other things, it must have
     * applied the whole compacted part of the log, because it may be inconsistent until then.
     */
    boolean canBeSaved();

    /** Returns whether the state is complete and has recently reached the high watermark. */
    boolean isCaughtUp();

    /** Estimates the heap that {@link #capture} takes. */
    long checkpointBytes();

    /** Copies the state. Any thread may then get the checkpoint from the result. */
    Supplier<StateCheckpoint> capture();
  }

  private final Setup setup;
  private final CoordinatorRequestSender sender;

  /** The offset of the stored checkpoint; 0 for none. */
  private long storedOffset;

  private long compactedToOffset;
  private long bytesSinceCheckpoint;
  private long deleteAtNanos = NEVER;
  private long retryAtNanos;
  private long nextPollNanos;
  private boolean isInvalid;
  private boolean isOperationInProgress;

  /**
   * The callback of a graceful shutdown that waits for its checkpoint to begin, or null if there is
   * none.
   */
  private @Nullable Runnable stopCallback;

  public CheckpointScheduler(Setup setup, CoordinatorRequestSender sender) {
    this.setup = setup;
    this.sender = sender;
  }

  /**
   * Creates the loader that restores the stored checkpoint at startup, or returns null for a
   * replica without checkpoints.
   */
  public @Nullable CheckpointLoader newLoader(
      PartitionId partition, CheckpointLoader.Target target) {
    CheckpointStore store = setup.store();
    return store == null ? null : new CheckpointLoader(partition, sender, store, target);
  }

  /** Records the offset of the checkpoint from which the state was loaded. */
  public void markRestored(long offset) {
    storedOffset = offset;
  }

  /**
   * Records the offset of a stored checkpoint that another release has written. The checkpoint
   * stays until it is replaced, which is worthwhile even if the log does not grow.
   */
  public void markOutdated(long offset) {
    storedOffset = Math.max(1, offset - 1);
  }

  /**
   * Schedules the deletion of the stored checkpoint, or of the checkpoint that is being written.
   */
  public void invalidate() {
    isInvalid = true;
  }

  /** Counts the size of an applied record towards the next periodic checkpoint. */
  public void recordAppliedBytes(int bytes) {
    bytesSinceCheckpoint += bytes;
  }

  /** Records how far the log is compacted, according to a fetch response. */
  public void updateCompactionProgress(FetchResponse.Cleaned compaction) {
    compactedToOffset = compaction.highWatermark();
  }

  /**
   * Requests from the local replica how far the log is compacted, at most every two seconds. Only a
   * leader needs this, because a follower learns it from its regular fetches.
   */
  public void pollCompactionProgress(PartitionId partition, long appliedOffset) {
    if (storedOffset > 0 && sender.nowNanos() >= nextPollNanos && storedOffset < appliedOffset) {
      nextPollNanos = NEVER;
      sender.sendToLocalReplica(
          FetchRequest.forConsumer(
              partition,
              /* leaderEpoch= */ -1,
              appliedOffset,
              /* maxWaitMs= */ 0,
              /* maxBytes= */ 1),
          response -> {
            nextPollNanos = sender.nowNanos() + POLL_INTERVAL_NANOS;
            if (response.error() == ErrorCode.NONE) {
              updateCompactionProgress(response.cleaned());
            }
          });
    }
  }

  /**
   * Makes {@link #advance} write a checkpoint for a graceful shutdown.
   *
   * @param onDone runs when the write has ended, or when no checkpoint will be written
   */
  public void prepareStop(Runnable onDone) {
    stopCallback = onDone;
    retryAtNanos = 0;
  }

  /** Returns whether a graceful shutdown is waiting for its checkpoint to begin. */
  public boolean isStopping() {
    return stopCallback != null;
  }

  /** Starts the write or deletion that is due. Call it only between batches of records. */
  public void advance(Source state, MemoryAccount memory) {
    if (isOperationInProgress) {
      return;
    }
    CheckpointStore store = setup.store();
    if (store == null || sender.nowNanos() < retryAtNanos) {
      removeStopCallback().run();
      return;
    }
    boolean isBehindCompaction = storedOffset > 0 && storedOffset < compactedToOffset;
    if (isBehindCompaction) {
      deleteAtNanos = Math.min(deleteAtNanos, sender.nowNanos() + REPLACE_WITHIN_NANOS);
    } else {
      deleteAtNanos = NEVER;
    }
    if (isInvalid || sender.nowNanos() >= deleteAtNanos) {
      delete(store);
    } else if (!state.canBeSaved()
        || state.appliedOffset() <= storedOffset
        || state.appliedOffset() < compactedToOffset) {
      removeStopCallback().run();
    } else if ((isStopping() || isBehindCompaction || hasLogGrownEnough(state))
        && memory.admits(state.checkpointBytes())) {
      write(store, state, memory);
    }
  }

  /**
   * Returns whether the log has grown enough for a new checkpoint. Requiring at least the
   * checkpoint's own size bounds the write amplification.
   */
  private boolean hasLogGrownEnough(Source state) {
    return bytesSinceCheckpoint >= setup.intervalBytes()
        && bytesSinceCheckpoint >= state.checkpointBytes()
        && state.isCaughtUp();
  }

  /**
   * Removes and returns the callback of a waiting shutdown, or an action that does nothing if there
   * is none.
   */
  private Runnable removeStopCallback() {
    Runnable onDone = stopCallback == null ? () -> {} : stopCallback;
    stopCallback = null;
    return onDone;
  }

  /** Copies the state, and writes the copy as a checkpoint on another thread. */
  private void write(CheckpointStore store, Source state, MemoryAccount memory) {
    long offset = state.appliedOffset();
    bytesSinceCheckpoint = 0;
    Runnable onDone = removeStopCallback();
    memory.set(state.checkpointBytes());
    Supplier<StateCheckpoint> copy = state.capture();
    runInBackground(
        () -> store.write(copy.get()),
        succeeded -> {
          memory.set(0);
          if (succeeded) {
            storedOffset = offset;
            deleteAtNanos = NEVER;
          } else {
            // Even a failed write may have left a file. Assume that a checkpoint exists, so that
            // it is replaced or deleted after the next compaction.
            storedOffset = Math.max(storedOffset, 1);
          }
          onDone.run();
        });
  }

  /** Deletes the stored checkpoint on another thread. A failed deletion is retried later. */
  private void delete(CheckpointStore store) {
    isInvalid = false;
    runInBackground(
        store::delete,
        succeeded -> {
          storedOffset = 0;
          isInvalid |= !succeeded;
        });
  }

  /**
   * Runs a write or deletion on another thread, and tells the callback whether it succeeded. A
   * failure delays the next operation.
   */
  private void runInBackground(Supplier<Boolean> work, Consumer<Boolean> onResult) {
    isOperationInProgress = true;
    sender.offload(
        work,
        succeeded -> {
          isOperationInProgress = false;
          retryAtNanos = succeeded ? 0 : sender.nowNanos() + RETRY_BACKOFF_NANOS;
          onResult.accept(succeeded);
        });
  }
}
