package io.tidemark.internal.standby;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * State that every replica of a partition derives from the partition's log, so that a follower can
 * take over without replaying it. State machines and the journal for entities implement this
 * interface. The class that hosts the state, {@code Standby} (the "runtime" in the method
 * comments), applies the log, deduplicates commands and orders reads. It calls all methods on one
 * thread, and the state has no clock or I/O of its own.
 *
 * <p>An implementation must keep committed state apart from changes that the leader has only
 * appended. Queries see only committed state, whereas commands see both (rule M2 in
 * docs/internals/modules.md). If a command or query throws, only that request fails, so neither may
 * modify committed state. An exception from a method that maintains the state, such as {@link
 * #apply}, causes the state to be rebuilt. The byte buffers passed to these methods are views of
 * larger buffers, so copy any bytes that you keep.
 */
public interface ReplicatedState {
  /**
   * Applies a committed record, on each replica and in the log's order. Records that compaction has
   * removed are missing, so no query or command sees the state until the whole compacted part is
   * applied (M11).
   *
   * @param attachment what this leader gave to {@link ReplicatedStateLog#append}; null if the
   *     record was read from the log
   */
  void apply(Record record, @Nullable Object attachment);

  /**
   * Announces the leader epoch of the records from this offset on. The same epoch may be announced
   * repeatedly.
   */
  default void recordLeaderEpoch(int leaderEpoch, long offset) {}

  /**
   * Finishes a series of {@link #apply} calls. Respond to waiting queries here, because during
   * {@code apply} only some of a command's records may have been applied.
   */
  default void afterApply() {}

  /**
   * Tells the state that its replica has become the leader. All earlier records are applied, and no
   * command has run yet. The state may append to the given log until it steps down.
   */
  void becomeLeader(ReplicatedStateLog log);

  /**
   * Ends the leadership, and discards all changes that were appended but not applied. If they are
   * committed after all, they arrive through {@link #apply}.
   */
  void stepDown();

  /**
   * Runs a command on the leader, once and in the order in which its client sent it. The runtime
   * stores the reply in the batch of the command's records, and sends it when they are committed
   * (M6).
   *
   * @param command bytes from a client, which may be invalid
   * @return the reply, which must not be empty and, together with the command's records, must not
   *     exceed {@link ReplicatedStateContext#maxBytes}. The result is null if there is no reply yet
   *     and nothing was done, because the command must wait for {@link
   *     ReplicatedStateContext#sendToLocalReplica}, {@link ReplicatedStateContext#offload} or
   *     another leader. The runtime then calls again, and the client's later commands wait
   */
  @Nullable ByteBuffer handleCommand(ByteBuffer command);

  /**
   * Encodes the error reply for a command or query that the runtime rejects. That request has had
   * no effect.
   */
  ByteBuffer encodeRejection(ErrorCode error, String reason);

  /**
   * Announces a command that is queued behind a waiting command, so that the data for both can be
   * loaded in parallel.
   */
  default void prefetch(ByteBuffer command) {}

  /**
   * Reads the committed state, on any replica.
   *
   * @param query bytes from a client, which may be invalid
   * @param respond must be called once, now or later, with a result of at most {@link
   *     ReplicatedStateContext#maxBytes}, or with null to make the client retry at the leader
   */
  void handleQuery(ByteBuffer query, Consumer<@Nullable ByteBuffer> respond);

  /**
   * Registers a callback for the time when a record at or above an offset may have changed the
   * result of a query.
   *
   * @param onChange the callback to run when such a record is applied, or at once if it already is
   * @return an action that cancels the watch, which the runtime calls when the watch ends for any
   *     reason
   */
  default Runnable watch(ByteBuffer query, long offset, Runnable onChange) {
    onChange.run();
    return () -> {};
  }

  /**
   * Handles a query that the state on another replica has sent with {@link
   * ReplicatedStateContext#queryPeer}. The callback works like that of {@link #handleQuery}.
   */
  default void handlePeerQuery(ByteBuffer query, Consumer<@Nullable ByteBuffer> respond) {
    respond.accept(null);
  }

  /**
   * Does periodic work, such as firing timers. The runtime calls it at least once a second, and on
   * a leader every 50 ms while commands are in progress or {@link #hasWorkDueSoon} is true.
   */
  default void handleTimePassed() {}

  /** Returns whether {@link #handleTimePassed} may have work within the next two seconds. */
  default boolean hasWorkDueSoon() {
    return false;
  }

  /**
   * Returns whether this replica is fit to lead. If not, the controller prefers other replicas
   * (M4).
   */
  default boolean isHealthy() {
    return true;
  }

  /**
   * Returns the version of the application's code on this replica, which is at least 1. {@link
   * ReplicatedStateLog#committedVersion} returns the version that all replicas have reached.
   */
  default int codeVersion() {
    return 1;
  }

  /**
   * Returns the total size so far of the compactable records that are exempt from the minimum
   * compaction lag ({@code KeepFromHeader.NO_LAG}). Its growth triggers compaction.
   */
  default long lagExemptBytes() {
    return 0;
  }

  /**
   * Saves all that {@link #apply} has built, but nothing that a leader has only appended. The state
   * is complete when this is called.
   */
  void writeCheckpoint(CheckpointWriter out);

  /**
   * Loads what {@link #writeCheckpoint} has saved, before any record is applied. If this throws,
   * the checkpoint is reported as damaged, and a new state is built from the log.
   */
  void readCheckpoint(CheckpointReader in);

  /**
   * Receives the sample of states in a checkpoint that matches the log, before any record is
   * applied. This is also called if the rest of the checkpoint is ignored because of its {@link
   * #checkpointSchema}.
   */
  default void readStateSample(ByteBuffer sample) {}

  /** Learns that there was a checkpoint, but that neither it nor its sample matches the log. */
  default void handleCheckpointDiscarded() {}

  /**
   * Returns whether this release computes the same states as the previous release. Until the check
   * has passed, the node is not ready, and the previous release's checkpoint is not replaced.
   */
  default ReleaseCheckStatus releaseCheckStatus() {
    return ReleaseCheckStatus.PASSED;
  }

  /** Estimates the heap that {@link #writeCheckpoint} takes for its copies. */
  default long checkpointBytes() {
    return 0;
  }

  /**
   * Returns a text that identifies the code that interprets the records. A checkpoint that was
   * saved with another text is ignored, and the log is replayed instead.
   */
  default String checkpointSchema() {
    return "";
  }

  /**
   * Returns an immutable value for monitoring, which becomes part of the replica's status, or null
   * if there is nothing to report.
   */
  default @Nullable Object status() {
    return null;
  }
}
