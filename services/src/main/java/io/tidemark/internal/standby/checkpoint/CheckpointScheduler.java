package io.tidemark.internal.standby.checkpoint;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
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

  private static final long RETRY_NANOS = SECONDS.toNanos(10);
  private static final long POLL_NANOS = SECONDS.toNanos(2);
  

  /**
   * Says where and how often a replica writes checkpoints.
   *
   * @param store holds the checkpoint, or is null for a replica without checkpoints
   * @param intervalBytes the minimum size of the keys and values that are applied between two periodic checkpoints
   */
  public record Setup(@Nullable CheckpointStore store, long intervalBytes) {
    public static final Setup NONE = new Setup(null, 0);
  }

  /** The state that is saved. */
  public interface Source {
    /** Returns the offset below which all records are applied. */
    long applied();

    /** Returns whether the state is valid and has applied the whole compacted part of the log. Until then, it may be inconsistent. */
    boolean isComplete();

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
  private long stored;

  private long cleanedTo;
  private long bytesSince;
  private long deleteAt = NEVER;
  private long retryAt;
  private long pollAt;
  private boolean isInvalid;
  private boolean isBusy;

  /** The callback of a graceful shutdown that waits for its checkpoint to begin, or null if there is none. */
  private @Nullable Runnable stopping;

  public CheckpointScheduler(Setup setup, CoordinatorRequestSender sender) {
    this.setup = setup;
    this.sender = sender;
  }

  /** Creates the loader that restores the stored checkpoint at startup, or returns null for a replica without checkpoints. */
  public @Nullable CheckpointLoader newLoader(PartitionId partition, CheckpointLoader.Target target) {
    CheckpointStore store = setup.store();
return store == null ? null : new CheckpointLoader(partition, sender, store, target);
  }

  /** Records the offset of the checkpoint from which the state was loaded. */
  public void restored(long offset) {
    stored = offset;
  }

  /**
   * Schedules the deletion of the stored checkpoint, or of the checkpoint that is being written.
   */
  public void invalidate() {
    isInvalid = true;
  }

  /** Counts the size of an applied record towards the next periodic checkpoint. */
  public void applied(int bytes) {
    bytesSince += bytes;
  }

  /** Records how far the log is compacted, according to a fetch response. */
  public void observe(FetchResponse.Cleaned cleaned) {
    cleanedTo = cleaned.highWatermark();
  }

  /** Requests from the local replica how far the log is compacted, at most every two seconds. Only a leader needs this, because a follower learns it from its regular fetches. */
  public void pollLog(PartitionId partition, long applied) {
    if (stored > 0 && sender.nowNanos() >= pollAt && stored < applied) {
      pollAt = NEVER;
      sender.askLog(
          FetchRequest.reader(partition, /* leaderEpoch= */ -1, applied, /* maxWaitMs= */ 0, /* maxBytes= */ 1),
          response -> {
            pollAt = sender.nowNanos() + POLL_NANOS;
            if (response.error() == ErrorCode.NONE) {
              observe(response.cleaned());
            }
          });
    }
  }

  /**
   * Makes {@link #advance} write a checkpoint for a graceful shutdown.
   *
   * @param done runs when the write has ended, or when no checkpoint will be written
   */
  public void prepareStop(Runnable done) {
    stopping = done;
    retryAt = 0;
  }

  /** Returns whether a graceful shutdown is waiting for its checkpoint to begin. */
  public boolean isStopping() {
    return stopping != null;
  }

  /** Starts the write or deletion that is due. Call it only between batches of records. */
  public void advance(Source state, MemoryAccount memory) {
    if (isBusy) {
      return;
    }
    CheckpointStore store = setup.store();
if (store == null || sender.nowNanos() < retryAt) {
      takeStop().run();
      return;
    }
    boolean isPassed = stored > 0 && stored < cleanedTo;
    if (isPassed) { deleteAt = Math.min(deleteAt, sender.nowNanos() + REPLACE_WITHIN_NANOS); } else { deleteAt = NEVER; }
    if (isInvalid || sender.nowNanos() >= deleteAt) {
      delete(store);
    } else if (!state.isComplete() || state.applied() <= stored || state.applied() < cleanedTo) {
      takeStop().run();
    } else if ((isStopping() || isPassed || hasGrown(state))
        && memory.admits(state.checkpointBytes())) {
      write(store, state, memory);
    }
  }

  /**
   * Returns whether the log has grown enough for a new checkpoint. Requiring at least the
   * checkpoint's own size bounds the write amplification.
   */
  private boolean hasGrown(Source state) {
    return bytesSince >= setup.intervalBytes()
        && bytesSince >= state.checkpointBytes()
        && state.isCaughtUp();
  }

  /** Removes and returns the callback of a waiting shutdown, or an action that does nothing if there is none. */
  private Runnable takeStop() {
    Runnable done = stopping == null ? () -> {} : stopping;
    stopping = null;
    return done;
  }

  /** Copies the state, and writes the copy as a checkpoint on another thread. */
  private void write(CheckpointStore store,Source state, MemoryAccount memory) {
    long offset = state.applied();
    bytesSince = 0;
    Runnable done = takeStop();
    memory.set(state.checkpointBytes());
    Supplier<StateCheckpoint> copy = state.capture();
    run(
        () -> store.write(copy.get()),
        succeeded -> {
          memory.set(0);
          if (succeeded) { stored = offset; deleteAt = NEVER; } else {
// Even a failed write may have left a file. Assume that a checkpoint exists, so that
// it is replaced or deleted after the next compaction.
stored = Math.max(stored, 1); }
          done.run();
        });
  }

  /** Deletes the stored checkpoint on another thread. A failed deletion is retried later. */
  private void delete(CheckpointStore store) {
    isInvalid = false;
    run(
        store::delete,
        succeeded -> {
          stored = 0;
          isInvalid |= !succeeded;
        });
  }

  /** Runs a write or deletion on another thread, and tells the callback whether it succeeded. A failure delays the next operation. */
  private void run(Supplier<Boolean> work, Consumer<Boolean> then) {
    isBusy = true;
    sender.offload(
        work,
        succeeded -> {
          isBusy = false;
          retryAt = succeeded ? 0 : sender.nowNanos() + RETRY_NANOS;
          then.accept(succeeded);
        });
  }
}
