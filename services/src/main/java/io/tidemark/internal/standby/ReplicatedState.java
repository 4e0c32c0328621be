package io.tidemark.internal.standby;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * State that every replica of a partition derives from the partition's log, so that a follower can
 * take over without replaying it. State machines and the journal for entities implement this
 * interface. The class that hosts the state, {@code Standby} (the "runtime" in the method
 * comments), applies the log, deduplicates commands and orders reads. It calls all methods on one
 * thread, and the state has no clock or I/O of its own.
 *
 * <p>An implementation must keep committed state apart from changes that the leader has only
 * appended. Queries see only committed state, whereas commands see both (rule M2 in
 * docs/internals/protocol.md). If a command or query throws, only that request fails, so neither
 * may modify committed state. An exception from a method that maintains the state, such as {@link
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
  void apply(Record record, Object attachment);

  /**
   * Announces the leader epoch of the records from this offset on. The same epoch may be announced
   * repeatedly.
   */
  default void epochAt(int leaderEpoch, long offset) {}

  /**
   * Called after a series of {@link #apply} calls. Answer waiting queries here, because during
   * {@code apply} only some of a command's records may have been applied.
   */
  default void afterApply() {}

  /**
   * Called when this replica becomes the leader, after all earlier records are applied and before
   * the first command. The state may append to the given log until it steps down.
   */
  void lead(ReplicatedStateLog log);

  /**
   * Called when the leadership ends. Discard all changes that were appended but not applied. If
   * they are committed after all, they arrive through {@link #apply}.
   */
  void stepDown();

  /**
   * Runs a command on the leader, once and in its session's order. The runtime stores the reply in
   * the batch of the command's records, and sends it when they are committed (M6).
   *
   * @param command bytes from a client, which may be invalid
   * @return the reply, not empty; with the records at most {@link ReplicatedStateContext#maxBytes}.
   *     Null if nothing was done, because the command must wait for {@link
   *     ReplicatedStateContext#askLog} or {@link ReplicatedStateContext#offload}, or for another
   *     leader. The runtime then calls again, and the session's later commands wait
   */
  ByteBuffer command(ByteBuffer command);

  /**
   * Encodes the error reply for a command or query that the runtime rejects. That request has had
   * no effect.
   */
  ByteBuffer refusal(ErrorCode error, String reason);

  /**
   * Announces a command that is queued behind a waiting command, so that the data for both can be
   * loaded in parallel.
   */
  default void prefetch(ByteBuffer command) {}

  /**
   * Reads the committed state, on any replica.
   *
   * @param query bytes from a client, which may be invalid
   * @param answer call it once, now or later, with at most {@link ReplicatedStateContext#maxBytes}.
   *     Null makes the client ask again, at the leader
   */
  void query(ByteBuffer query, Consumer<ByteBuffer> answer);

  /**
   * Waits until a record at or above an offset may have changed the answer to a query.
   *
   * @param changed the callback to run when such a record is applied, or at once if it already is
   * @return an action that cancels the watch, which the runtime calls when the watch ends for any
   *     reason
   */
  default Runnable watch(ByteBuffer query, long offset, Runnable changed) {
    changed.run();
    return () -> {};
  }

  /**
   * Answers {@link ReplicatedStateContext#askPeer} of another replica, in the same way as a query.
   */
  default void askedByPeer(ByteBuffer question, Consumer<ByteBuffer> answer) {
    answer.accept(null);
  }

  /**
   * Receives, on the leader, the bytes that a state has sent with {@link
   * ReplicatedStateContext#deliver}.
   *
   * @param answer call it once, now or later, but not after {@link #stepDown}. The runtime sends
   *     the response when all records that were appended before it are committed (E4)
   */
  default void delivered(ByteBuffer delivery, Consumer<SessionResponse> answer) {
    answer.accept(SessionResponse.failed(ErrorCode.INVALID_REQUEST, "it takes no messages"));
  }

  /**
   * Called at least once a second, and on a leader every 50 ms while it is in use or {@link
   * #isDueSoon}.
   */
  default void timePassed() {}

  /** Returns whether {@link #timePassed} may have work within the next two seconds. */
  default boolean isDueSoon() {
    return false;
  }

  /**
   * Returns whether external calls may be running here. If so, a reassignment keeps this replica
   * until their results have reached another leader (E17).
   */
  default boolean mayRunExternalCalls() {
    return false;
  }

  /**
   * Returns whether this replica is fit to lead. If not, the controller prefers other replicas
   * (M4).
   */
  default boolean isHealthy() {
    return true;
  }

  /** The version of this replica's code, from 1. See {@link ReplicatedStateLog#version}. */
  default int version() {
    return 1;
  }

  /** The offset from which the cleaner must keep all records; at most {@code applied}. */
  default long compactionLimit(long applied) {
    return applied;
  }

  /**
   * The total size so far of the compactable records that are exempt from the minimum compaction
   * lag ({@code KeepFromHeader.NO_LAG}). Its growth triggers compaction.
   */
  default long noLagBytes() {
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

  /** Estimates the heap that {@link #writeCheckpoint} takes for its copies. */
  default long checkpointBytes() {
    return 0;
  }

  /** Identifies the code that reads the records. A checkpoint with another value is not used. */
  default String checkpointSchema() {
    return "";
  }

  /** An immutable value for monitoring, which becomes part of the replica's status; or null. */
  default Object status() {
    return null;
  }
}
