package io.tidemark.internal.standby;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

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

  /** The nodes that have started this state machine type, and the retention times they declared. */
  StateMachineHosts hosting();

  /** Monotonic time in nanoseconds. */
  long now();

  /** All records below this offset are applied. */
  long applied();

  /** Returns whether the state is complete, and close to the end of the committed log. */
  boolean isCaughtUp();

  /**
   * The limit for a query's answer, and for a command's records and reply together. Count a record
   * with {@code RecordBatchBuilder.bytesOfOne}.
   */
  int maxBytes();

  /**
   * Asks this replica, for example for older records.
   *
   * @param answer gets exactly one answer on the state's thread, unless the state was replaced
   */
  <A extends ReplicaResponse> void askLog(ReplicaRequest<A> request, Consumer<A> answer);

  /**
   * Runs a step of a query, such as the one after {@link #askLog}. An exception fails only that
   * query.
   *
   * @param step gets the consumer of its answer
   */
  void runQuery(Consumer<ByteBuffer> answer, Consumer<Consumer<ByteBuffer>> step);

  /** The brokers with the partition's other replicas. */
  List<Integer> peers();

  /**
   * Asks the state of another replica, when that has applied as much as this one.
   *
   * @param answer runs on the state's thread, or never: the question is not repeated
   */
  void askPeer(int broker, ByteBuffer question, Consumer<ByteBuffer> answer);

  /** The metadata. It is current for this partition, and on a leader for all topics of machines. */
  MetadataImage image();

  /**
   * Passes bytes to {@link ReplicatedState#delivered} on a partition's leader, perhaps repeatedly.
   *
   * @param answer gets exactly one answer on the state's thread, unless the state was replaced
   */
  void deliver(PartitionId to, ByteBuffer delivery, Consumer<SessionResponse> answer);

  /** The highest version of the state's code that all replicas have reached (M17). */
  int version();

  /**
   * Runs work on another thread, where it may block.
   *
   * @param work must not throw, or touch the mutable state
   * @param then gets the result on the state's thread, unless the state was replaced
   */
  <T> void offload(Supplier<T> work, Consumer<T> then);

  /**
   * Starts work that ends on another thread, or never.
   *
   * @param work runs after this input, and must neither block nor throw. It gets an inbox for any
   *     thread, whose tasks run on the state's thread. They may still run after a step-down
   */
  void launch(Consumer<Consumer<Runnable>> work);

  /** Returns whether this state replaces one that did not fit the log (J7, M11). */
  boolean isReload();

  /**
   * Says why this node's disk takes no more data; null while it does. The runtime still writes, so
   * refuse the commands that do not free space.
   */
  String diskFull();

  /** Opens an account of this topic in the node's memory. The runtime closes it with the state. */
  MemoryAccount memory(MemoryCategory use);

  /**
   * Returns whether timers, external calls and jobs are paused because of a restore from a backup.
   */
  boolean pausesSideEffects();

  /** Logs a warning for the operator. The runtime adds the partition and the broker. */
  void warn(String message);
}
