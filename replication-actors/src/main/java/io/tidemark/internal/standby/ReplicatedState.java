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
   * Applies a committed record, on each replica and in the log's order. Replaced records may be
   * missing. No query or command sees the state until it is complete again (M11).
   *
   * @param attachment what this leader gave to {@link ReplicatedStateLog#append}; null if the
   *     record was read from the log
   */
  void apply(Record record, Object attachment);

  /** The records from this offset on have this leader epoch. It may repeat the last epoch. */
  default void epochAt(int leaderEpoch, long offset) {}

  /**
   * Called after a series of {@link #apply} calls. Answer waiting queries here, because during
   * {@code apply} only some of a command's records may have been applied.
   */
  default void afterApply() {}

  /** All earlier records are applied, and commands follow. The log is valid until stepDown. */
  void lead(ReplicatedStateLog log);

  /** Forgets all that was appended but not applied. It may still come through {@link #apply}. */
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

  /** The reply to a command or a query that the runtime fails. That call has changed nothing. */
  ByteBuffer refusal(ErrorCode error, String reason);

  /** Announces a command that waits behind another one, so that both can load at the same time. */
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
   * @param changed run it then, or now if such a record is already applied
   * @return ends the wait; the runtime always calls it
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
   * Takes what a state has passed to {@link ReplicatedStateContext#deliver}, on the leader.
   *
   * @param answer call it once, now or later, but not after {@link #stepDown}. The runtime sends it
   *     when all records that were appended before are committed (E4)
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

  /** True makes a reassignment keep this replica until another leader has the outcomes (E17). */
  default boolean mayRunExternalCalls() {
    return false;
  }

  /** False makes the controller prefer other replicas as leaders (M4). */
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
