package io.tidemark.internal.standby.checkpoint;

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
  private static final long COMMIT_WAIT_NANOS = 60_000_000_000L;

  /** The empty state that waits for the checkpoint. */
  public interface Target {
    /** Identifies this state's log and schema, which the stored checkpoint must match. */
    StateCheckpoint.Origin origin();

    void restore(StateCheckpoint checkpoint, FetchResponse.Cleaned cleaned);

    /**
     * @param reason why the checkpoint is unusable; null if there is no checkpoint
     */
    void startWithoutCheckpoint(String reason);
  }

  private final PartitionId partition;
  private final CoordinatorRequestSender sender;
  private final CheckpointStore store;
  private final Target target;
  private StateCheckpoint candidate;
  private boolean isBusy;
  private long retryAt;
  private long giveUpAt = Long.MAX_VALUE;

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

  /** Call this after each input, until the target has got the result. */
  public void advance() {
    if (isBusy || sender.nowNanos() < retryAt) {
      return;
    }
    isBusy = true;
    if (candidate == null) {
      sender.offload(store::read, this::wasRead);
    } else {
      fetch(candidate.origin().offset(), this::checkCommitted);
    }
  }

  private void wasRead(Optional<StateCheckpoint> found) {
    if (found.isEmpty()) {
      target.startWithoutCheckpoint(null);
    } else if (!found.get().origin().log().equals(target.origin().log())) {
      target.startWithoutCheckpoint("it belongs to another log, or precedes an unclean election");
    } else if (!found.get().origin().schema().equals(target.origin().schema())) {
      target.startWithoutCheckpoint("it was written by code with another version or other classes");
    } else {
      candidate = found.get();
      isBusy = false;
    }
  }

  private void fetch(long offset, Consumer<FetchResponse> then) {
    sender.askLog(
        FetchRequest.reader(partition, -1, offset, 0, 1),
        response -> {
          ErrorCode error = response.error();
          if (error == ErrorCode.NONE) {
            then.accept(response);
          } else if (error == ErrorCode.OFFSET_NOT_AVAILABLE) {
            awaitCommit();
          } else if (error.isRetriable()) {
            retry();
          } else {
            target.startWithoutCheckpoint("reading the log at its offset failed with " + error);
          }
        });
  }

  private void checkCommitted(FetchResponse response) {
    long offset = candidate.origin().offset();
    if (response.highWatermark() < offset) {
      awaitCommit();
    } else {
      fetch(offset - 1, this::checkLastBatch);
    }
  }

  private void awaitCommit() {
    giveUpAt = Math.min(giveUpAt, sender.nowNanos() + COMMIT_WAIT_NANOS);
    if (sender.nowNanos() < giveUpAt) {
      retry();
    } else {
      target.startWithoutCheckpoint("the log is still not committed up to its offset");
    }
  }

  private void retry() {
    isBusy = false;
    retryAt = sender.nowNanos() + 1;
  }

  private void checkLastBatch(FetchResponse response) {
    if (response.cleaned().tombstonesRemovedBelow() > candidate.origin().offset()) {
      target.startWithoutCheckpoint("compaction has removed deletions that followed it");
    } else if (!response.records().hasRemaining()) {
      awaitCommit();
    } else if (beginsWithEpoch(response.records(), candidate.origin().leaderEpoch())) {
      target.restore(candidate, response.cleaned());
    } else {
      target.startWithoutCheckpoint("the log has other records than those it was built from");
    }
  }

  private static boolean beginsWithEpoch(ByteBuffer records, int leaderEpoch) {
    try {
      List<RecordBatch> batches = RecordBatches.list(records.duplicate());
      return !batches.isEmpty() && batches.get(0).leaderEpoch() == leaderEpoch;
    } catch (CorruptRecordException e) {
      return false;
    }
  }
}
