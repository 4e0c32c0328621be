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
 * @param <A> type of answers
 * @param <R> type of records
 */
public interface CoordinatorShard<Q, A, R extends CoordinatorRecord> {
  /** The first record of this coordinator. It changes no state. */
  R started();

  /** Applies a committed record of an earlier coordinator. Records come in the log's order. */
  void load(R record);

  /**
   * All records are loaded, and requests follow.
   *
   * @param firstOffset offset of the record from {@link #started}; higher for each later
   *     coordinator
   */
  void lead(long firstOffset, long now);

  /**
   * @param answer call it once, now or during a later input
   */
  void on(Q request, Consumer<A> answer, long now);

  /** Sets all topics by name. This may happen before {@link #lead}. */
  void topicsChanged(Map<String, TopicIdAndPartitionCount> topics);

  /** Sets the effects of restores. It is called before {@link #load}, and after each change. */
  default void restoreChanged(TopicRestoreState restore) {}

  /**
   * The controller has fenced a node. Called after {@link #lead}, once for each fencing. The node
   * may still run, so only do what a timeout of its clients would do.
   */
  default void nodeFenced(NodeTag node) {}

  /**
   * @param wallClockMs the agreed time in ms since the epoch; −1 while it is unknown
   */
  void timePassed(long now, long wallClockMs);

  A refused(ErrorCode error, String reason);

  /** About the heap that the state takes. Called once a second. */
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
   * The keys of the whole state. It is written again from time to time, so that older records can
   * be deleted.
   */
  Collection<String> keys();

  /** The records that restore the state of one key; none for a key that no longer exists. */
  List<R> stateOf(String key);

  /** How much of its limits is used, from 0 to 1. Called once a second. */
  default Map<CapacityLimit, Double> usedRatios() {
    return Map.of();
  }
}
