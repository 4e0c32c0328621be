package io.tidemark.internal.standby.checkpoint;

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
  private static final long REPLACE_WITHIN_NANOS = 30_000_000_000L;

  private static final long RETRY_NANOS = 10_000_000_000L;
  private static final long POLL_NANOS = 2_000_000_000L;
  private static final long NEVER = Long.MAX_VALUE;

  /**
   * @param store null for a replica without checkpoints
   * @param intervalBytes the least size of the keys and values between two periodic checkpoints
   */
  public record Setup(CheckpointStore store, long intervalBytes) {
    public static final Setup NONE = new Setup(null, 0);
  }

  /** The state that is saved. */
  public interface Source {
    long applied();

    boolean isComplete();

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

  /** Null unless a graceful stop waits for its checkpoint. */
  private Runnable stopping;

  public CheckpointScheduler(Setup setup, CoordinatorRequestSender sender) {
    this.setup = setup;
    this.sender = sender;
  }

  /** Returns null for a replica without checkpoints. */
  public CheckpointLoader newLoader(PartitionId partition, CheckpointLoader.Target target) {
    return setup.store() == null
        ? null
        : new CheckpointLoader(partition, sender, setup.store(), target);
  }

  public void restored(long offset) {
    stored = offset;
  }

  /**
   * Schedules the deletion of the stored checkpoint, or of the checkpoint that is being written.
   */
  public void invalidate() {
    isInvalid = true;
  }

  public void applied(int bytes) {
    bytesSince += bytes;
  }

  public void observe(FetchResponse.Cleaned cleaned) {
    cleanedTo = cleaned.highWatermark();
  }

  /** Asks how far the log is compacted. Only a leader needs this, because it does not fetch. */
  public void pollLog(PartitionId partition, long applied) {
    if (stored > 0 && sender.nowNanos() >= pollAt && stored < applied) {
      pollAt = NEVER;
      sender.askLog(
          FetchRequest.reader(partition, -1, applied, 0, 1),
          response -> {
            pollAt = sender.nowNanos() + POLL_NANOS;
            if (response.error() == ErrorCode.NONE) {
              observe(response.cleaned());
            }
          });
    }
  }

  /**
   * @param done runs when the checkpoint is written, or when there is nothing to write
   */
  public void prepareStop(Runnable done) {
    stopping = done;
    retryAt = 0;
  }

  public boolean isStopping() {
    return stopping != null;
  }

  /** Starts the write or deletion that is due. Call it only between batches of records. */
  public void advance(Source state, MemoryAccount memory) {
    if (isBusy) {
      return;
    }
    if (setup.store() == null || sender.nowNanos() < retryAt) {
      takeStop().run();
      return;
    }
    boolean isPassed = stored > 0 && stored < cleanedTo;
    deleteAt = isPassed ? Math.min(deleteAt, sender.nowNanos() + REPLACE_WITHIN_NANOS) : NEVER;
    if (isInvalid || sender.nowNanos() >= deleteAt) {
      delete();
    } else if (!state.isComplete() || state.applied() <= stored || state.applied() < cleanedTo) {
      takeStop().run();
    } else if ((isStopping() || isPassed || hasGrown(state))
        && memory.admits(state.checkpointBytes())) {
      write(state, memory);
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

  private Runnable takeStop() {
    Runnable done = stopping == null ? () -> {} : stopping;
    stopping = null;
    return done;
  }

  private void write(Source state, MemoryAccount memory) {
    long offset = state.applied();
    bytesSince = 0;
    Runnable done = takeStop();
    memory.set(state.checkpointBytes());
    Supplier<StateCheckpoint> copy = state.capture();
    run(
        () -> setup.store().write(copy.get()),
        succeeded -> {
          memory.set(0);
          // Even a failed write may have left a file. Assume that a checkpoint exists, so that it
          // is replaced or deleted after the next compaction.
          stored = succeeded ? offset : Math.max(stored, 1);
          deleteAt = succeeded ? NEVER : deleteAt;
          done.run();
        });
  }

  private void delete() {
    isInvalid = false;
    run(
        setup.store()::delete,
        succeeded -> {
          stored = 0;
          isInvalid |= !succeeded;
        });
  }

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
