package io.tidemark.internal.entityjournal;

import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.stream.StreamHead;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The interface through which the event, snapshot and state stores reach the partitions of a
 * replicated journal. It hides routing and retries, so that the stores run unchanged on a real node
 * and in the simulator.
 *
 * <p>Within one partition, commands such as appends ({@link #runCommand}) and lookups of an
 * entity's last record ({@link #readHead}) take effect in the order in which they were made. A
 * command that fails may still have taken effect.
 */
public interface JournalPartitions {
  /** Returns the journal's topic name and number of partitions. */
  JournalTopic journal();

  /** Runs a command on the partition's leader at most once, even if it has to be resent. */
  CompletionStage<JournalCommand.Result> runCommand(int partition, JournalCommand command);

  /**
   * Reads the highest sequence number and the last offset of the records with a key, such as one
   * entity's events. The read is linearizable.
   */
  CompletionStage<StreamHead> readHead(int partition, String key);

  /**
   * Reads from the leader where a recovering entity's events, snapshots and durable state end. The
   * result is empty if an earlier write may still commit, and a {@link JournalCommand.Recover} must
   * then wait for that write.
   */
  CompletionStage<Optional<EntityHeads>> readEntityHeads(int partition, String persistenceId);

  /**
   * Reads the next page of a partition's records that match a filter, for a query such as {@code
   * eventsByTag}.
   *
   * @param kind READ for a linearizable read, READ_LOCAL for one that may be stale, or WATCH to
   *     wait some seconds for a record at the request's position
   */
  CompletionStage<ScanPage> scan(OperationKind kind, int partition, ScanRequest request);

  /**
   * Reads a page of an entity's records, newest first, from any replica that has committed the
   * offset at which the walk starts.
   */
  CompletionStage<ReadStreamResponse> readStream(int partition, StreamWalk walk);

  /**
   * Loads a large value, such as a snapshot, once the node can reserve this many bytes for it. The
   * load must not call this method again, because it could then wait for its own reservation.
   */
  default <T> CompletionStage<T> withReservedMemory(long bytes, Supplier<CompletionStage<T>> load) {
    return load.get();
  }

  /** Returns the maximum total size of one command's records, in bytes. */
  int maxBytes();

  /** Returns this node's broker ID, which is stored in records to identify their writer. */
  int brokerId();
}
