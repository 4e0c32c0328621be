package io.tidemark.internal.standby;

import io.tidemark.common.Header;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lets a {@code ReplicatedState}, the in-memory state and logic of a state machine or journal
 * partition, append records to its partition while its replica is the leader.
 *
 * <p>Consecutive records form a group, which is written in one batch and is therefore committed
 * atomically. The code that hosts the state ends a group only between commands, or after another of
 * the state's methods has returned, so a failover never keeps half of a command's changes.
 */
public interface ReplicatedStateLog {
  /**
   * Returns the offset that the next record will get. The leader steps down if the log assigns
   * another offset (J5).
   */
  long nextOffset();

  /**
   * Returns the next record's revision, a number that exceeds those of all earlier records,
   * including records that the log has lost (M21). A leader's first call appends a bookkeeping
   * record.
   */
  long nextRevision();

  /**
   * Appends a record. It replaces all older ones of its key, unless it has a {@code KeepFromHeader}
   * header. Do not change the buffers afterwards.
   *
   * @param key the record's key, which must not be empty. Keys that begin with two zero bytes are
   *     reserved for bookkeeping records
   * @param value the record's value, or null for a tombstone
   * @param attachment an optional object that is passed to {@code ReplicatedState.apply} with the
   *     committed record, so that the leader need not decode the record
   * @return the record's offset
   */
  long append(
      ByteBuffer key,
      @Nullable ByteBuffer value,
      List<Header> headers,
      @Nullable Object attachment);

  /**
   * Replaces the object that was passed to {@link #append} along with a record of the current
   * group. It has no effect if the record's group has ended.
   */
  void replaceAttachment(long offset, @Nullable Object attachment);

  /**
   * Ends the current group of records, whose size must not exceed {@code
   * ReplicatedStateContext.maxBytes}. Never call it within a command.
   */
  void endGroup();

  /** Returns whether so much is uncommitted that work in the background should wait. */
  boolean isBacklogged();

  /** Returns the size of the ended groups that are not committed yet. */
  long uncommittedBytes();

  /**
   * Creates a time slice that keeps a kind of background work from monopolizing the state's thread.
   *
   * @param onResume runs when the work may continue after a pause
   */
  TimeSlice newTimeSlice(Runnable onResume);

  /**
   * Returns the timestamp for the next record, in milliseconds since the epoch. It follows the
   * wall-clock time on which the nodes agree (M18).
   */
  long timestamp();

  /**
   * Returns the highest version of the state's code that all replicas have reached. It does not
   * decrease after a rollback of that code (M17).
   */
  int committedVersion();
}
