package io.tidemark.internal.standby.checkpoint;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorRequestSender;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.stream.CheckpointStore;
import io.tidemark.internal.stream.StateCheckpoint;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Loads the checkpoint of a state machine or journal partition when its replica starts. A
 * checkpoint is a saved copy of the in-memory indexes that the replica has built from its log, so
 * that only the later records need to be replayed. The log may have been truncated or replaced
 * since then, so this class checks that the checkpoint still matches the log. If it does not, the
 * replica replays the whole log.
 *
 * <p>Two logs of a partition that have the same leader epoch at an offset have the same history up
 * to that offset. It is therefore enough to compare the leader epoch of the last batch that the
 * checkpoint covers.
 */
public final class CheckpointLoader {
  /**
   * How long to wait for the high watermark to reach the checkpoint. Without enough replicas it may
   * stay lower, and the log is then replayed so that local reads still work.
   */
  private static final long COMMIT_WAIT_NANOS = MINUTES.toNanos(1);

  /** The empty state that waits for the checkpoint. */
  public interface Target {
    /** Identifies this state's log, which the stored checkpoint must match. */
    StateCheckpoint.Origin origin();

    /**
     * Fills the state from a checkpoint that matches the log, but may have another schema.
     *
     * @param compaction how far the log has been compacted
     */
    void restore(StateCheckpoint checkpoint, FetchResponse.Cleaned compaction);

    /**
     * Makes the state replay the whole log.
     *
     * @param reason why the checkpoint is unusable; null if there is no checkpoint
     */
    void startWithoutCheckpoint(@Nullable String reason);
  }

  private final PartitionId partition;
  private final CoordinatorRequestSender sender;
  private final CheckpointStore store;
  private final Target target;

  /**
   * The checkpoint that is being compared with the log, or null until it has been read from disk.
   */
  private @Nullable StateCheckpoint candidate;

  private boolean isStepInProgress;
  private long retryAtNanos;
  private long commitDeadlineNanos = NEVER;

  public CheckpointLoader(
      PartitionId partition,
      CoordinatorRequestSender sender,
      CheckpointStore store,
      Target target) {
    this.partition = partition;
    this.sender = sender;
    this.store = store;
    this.target = target;
  }

  /**
   * Starts the next step, which is to read the checkpoint or to compare it with the log. Call this
   * after each input, until the target has received the result.
   */
  public void advance() {
    if (isStepInProgress || sender.nowNanos() < retryAtNanos) {
      return;
    }
    isStepInProgress = true;
    StateCheckpoint checkpoint = candidate;
    if (checkpoint == null) {
      sender.offload(store::read, this::handleCheckpointRead);
    } else {
      fetch(checkpoint.origin().offset(), response -> checkCommitted(checkpoint, response));
    }
  }

  /**
   * Keeps the checkpoint from disk for further checks if it belongs to this log. Otherwise the
   * whole log is replayed.
   */
  private void handleCheckpointRead(Optional<StateCheckpoint> stored) {
    if (stored.isEmpty()) {
      target.startWithoutCheckpoint(null);
    } else if (!stored.get().origin().log().equals(target.origin().log())) {
      target.startWithoutCheckpoint("it belongs to another log, or precedes an unclean election");
    } else {
      candidate = stored.get();
      isStepInProgress = false;
    }
  }

  /**
   * Fetches the batch at an offset from the local log, and passes a successful response to the
   * callback. After an error, it retries later or abandons the checkpoint.
   */
  private void fetch(long offset, Consumer<FetchResponse> onSuccess) {
    sender.sendToLocalReplica(
        FetchRequest.forConsumer(
            partition, /* leaderEpoch= */ -1, offset, /* maxWaitMs= */ 0, /* maxBytes= */ 1),
        response -> {
          ErrorCode error = response.error();
          if (error == ErrorCode.NONE) {
            onSuccess.accept(response);
          } else if (error == ErrorCode.OFFSET_NOT_AVAILABLE) {
            awaitCommit();
          } else if (error.isRetriable()) {
            scheduleRetry();
          } else {
            target.startWithoutCheckpoint("reading the log at its offset failed with " + error);
          }
        });
  }

  /**
   * Fetches the last batch that the checkpoint covers if the high watermark has reached the
   * checkpoint, and waits otherwise.
   */
  private void checkCommitted(StateCheckpoint checkpoint, FetchResponse response) {
    long offset = checkpoint.origin().offset();
    if (response.highWatermark() < offset) {
      awaitCommit();
    } else {
      fetch(offset - 1, lastBatch -> checkLastBatch(checkpoint, lastBatch));
    }
  }

  /**
   * Schedules another check of the high watermark, or abandons the checkpoint after a minute of
   * waiting.
   */
  private void awaitCommit() {
    commitDeadlineNanos = Math.min(commitDeadlineNanos, sender.nowNanos() + COMMIT_WAIT_NANOS);
    if (sender.nowNanos() < commitDeadlineNanos) {
      scheduleRetry();
    } else {
      target.startWithoutCheckpoint("the log is still not committed up to its offset");
    }
  }

  /**
   * Lets a later input repeat the comparison with the log. Repeating it at once would be a busy
   * loop.
   */
  private void scheduleRetry() {
    isStepInProgress = false;
    retryAtNanos = sender.nowNanos() + 1;
  }

  /**
   * Restores the checkpoint if the last batch that it covers has the expected leader epoch, and
   * compaction has removed no later tombstone.
   */
  private void checkLastBatch(StateCheckpoint checkpoint, FetchResponse response) {
    if (response.cleaned().tombstonesRemovedBelow() > checkpoint.origin().offset()) {
      target.startWithoutCheckpoint("compaction has removed deletions that followed it");
    } else if (!response.records().hasRemaining()) {
      awaitCommit();
    } else if (beginsWithEpoch(response.records(), checkpoint.origin().leaderEpoch())) {
      target.restore(checkpoint, response.cleaned());
    } else {
      target.startWithoutCheckpoint("the log has other records than those it was built from");
    }
  }

  private static boolean beginsWithEpoch(ByteBuffer records, int leaderEpoch) {
    try {
      List<RecordBatch> batches = RecordBatches.parse(records.duplicate());
      return !batches.isEmpty() && batches.get(0).leaderEpoch() == leaderEpoch;
    } catch (CorruptRecordException e) {
      return false;
    }
  }
}
