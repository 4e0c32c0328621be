package io.tidemark.internal.coordinator;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.protocol.NodeTag;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The in-memory state and request handling for one partition of an internal topic, for example all
 * consumer groups whose IDs map to that partition. The name comes from Kafka, and has nothing to do
 * with Akka Cluster Sharding.
 *
 * <p>An implementation does not have to deal with replication. It changes its state immediately and
 * appends a record of the change to its {@code CoordinatorLog}. The enclosing {@code Coordinator}
 * delays responses until that record is committed, and replays the records into a new shard after a
 * failover.
 *
 * @param <Q> type of requests
 * @param <A> type of responses
 * @param <R> type of records
 */
public interface CoordinatorShard<Q, A, R extends CoordinatorRecord> {
  /**
   * Creates the record that a new coordinator writes before it replays the log. The record changes
   * no state.
   */
  R startRecord();

  /** Applies a committed record of an earlier coordinator. Records come in the log's order. */
  void load(R record);

  /**
   * Prepares the shard to serve requests. This is called once, when the log has been replayed.
   *
   * @param firstOffset offset of the record from {@link #startRecord}; higher for each later
   *     coordinator
   */
  void activate(long firstOffset, long nowNanos);

  /**
   * Handles a request. The response is sent only when the records appended before it are committed.
   *
   * @param callback must be called once with the response, now or during a later input
   */
  void on(Q request, Consumer<A> callback, long nowNanos);

  /**
   * Receives all topics that now exist, keyed by name. This may be called before {@link #activate}.
   */
  void handleTopicsChanged(Map<String, TopicIdAndPartitionCount> topics);

  /**
   * Tells the shard how a restore from a backup affects its topic. Called before {@link #load}, and
   * after each change.
   */
  default void handleRestoreChange(TopicRestoreState restore) {}

  /**
   * Tells the shard that the controller has fenced a node. This is called after {@link #activate},
   * once for each fencing. The node may still run, so only do what a timeout of its clients would
   * do.
   */
  default void handleNodeFenced(NodeTag node) {}

  /**
   * Runs the timeouts and the other periodic work that is due.
   *
   * @param wallClockMs the wall-clock time on which the nodes agree, in ms since 1970; −1 while it
   *     is unknown
   */
  void handleTimePassed(long nowNanos, long wallClockMs);

  A errorResponse(ErrorCode error, String reason);

  /** Returns an estimate of the state's heap usage. Called once a second. */
  default long heapBytes() {
    return 0;
  }

  /**
   * Returns true if the coordinator's owner starts appends with {@code Coordinator.appendNext} and
   * retries them itself. Several appends can then be in flight.
   */
  default boolean pacesAppends() {
    return false;
  }

  /**
   * Returns all keys of the state, such as group IDs. Each key's state is occasionally written
   * again, so that older records can be deleted.
   */
  Collection<String> keys();

  /**
   * Returns the records that restore the current state of one key, or an empty list if the key no
   * longer exists.
   */
  List<R> stateOf(String key);

  /** Returns the used fraction of each of the shard's limits, from 0 to 1. Called once a second. */
  default Map<CapacityLimit, Double> usedRatios() {
    return Map.of();
  }
}
