package io.tidemark.internal.standby;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives a {@code ReplicatedState}, the in-memory state and logic of one replica of a partition that
 * stores state machines or the replicated journal, access to the clock, the local log and the rest
 * of the cluster.
 *
 * <p>A replicated state runs on a single thread and performs no I/O of its own, so that the same
 * code can run in a deterministic simulation. It uses this interface to read older records, contact
 * other replicas and run blocking work in the background. Results are delivered on the state's own
 * thread, so callbacks need no locking.
 */
public interface ReplicatedStateContext {
  PartitionId partition();

  String topicName();

  /**
   * Returns the nodes that have started this state machine type, and the retention times they
   * declared.
   */
  StateMachineHosts hosting();

  /** Returns the monotonic time in nanoseconds. */
  long nowNanos();

  /** Returns the offset below which all records are applied. */
  long appliedOffset();

  /**
   * Returns whether the state has applied the whole compacted part of the log, and has recently
   * reached the local high watermark.
   */
  boolean isCaughtUp();

  /**
   * Returns whether this replica could lead without first applying a backlog. Reaching the local
   * high watermark proves that only while the replica is in the ISR, because its own log may
   * otherwise be empty or far behind.
   */
  boolean isLoaded();

  /**
   * Returns the size limit for a query's result, and for a command's records and reply together.
   * Count a record with {@code RecordBatchBuilder.maxBytesForRecord}.
   */
  int maxBytes();

  /**
   * Sends a request to the local replica, for example to read older records.
   *
   * @param onResponse receives exactly one response on the state's thread, unless the state has
   *     been discarded
   */
  <A extends ReplicaResponse> void sendToLocalReplica(
      ReplicaRequest<A> request, Consumer<A> onResponse);

  /**
   * Continues a query, for example in the callback of {@link #sendToLocalReplica}, so that an
   * exception fails only that query.
   *
   * @param step the code to run, which receives the callback for the query's result
   */
  void runQueryStep(
      Consumer<@Nullable ByteBuffer> respond, Consumer<Consumer<@Nullable ByteBuffer>> step);

  /** Returns the IDs of the brokers with the partition's other replicas. */
  List<Integer> peers();

  /**
   * Sends a query to the state on another replica, which responds once it has applied the log as
   * far as this replica.
   *
   * @param onResponse runs on the state's thread. It may never run, because a lost query is not
   *     retried
   */
  void queryPeer(int broker, ByteBuffer query, Consumer<ByteBuffer> onResponse);

  /** Returns the cluster metadata. It is kept current only for this partition. */
  MetadataImage image();

  /** Returns the highest version of the state's code that all replicas have reached (M17). */
  int committedVersion();

  /**
   * Runs work on another thread, where it may block.
   *
   * @param work must not throw, or touch the mutable state
   * @param onResult gets the result on the state's thread, unless the state has been discarded
   */
  <T> void offload(Supplier<T> work, Consumer<T> onResult);

  /**
   * Returns whether this state is being rebuilt because its predecessor no longer matched the log
   * (J7, M11).
   */
  boolean isRebuild();

  /**
   * Returns why this node's disk counts as full, or null if it has space. The runtime keeps writing
   * regardless, so the state must itself reject commands that do not free space.
   */
  @Nullable String diskFullReason();

  /**
   * Opens an account for this topic in the node's memory budget. The runtime closes it when it
   * discards the state.
   */
  MemoryAccount openMemoryAccount(MemoryCategory category);

  /** Returns whether timers and jobs are paused because of a restore from a backup. */
  boolean pausesSideEffects();

  /** Logs a warning for the operator. The runtime adds the partition and the broker. */
  void warn(String message);
}
