package io.tidemark.internal.coordinator;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Plugs one kind of coordinator, for consumer groups or for transactions, into a broker's {@code
 * CoordinatorRuntime}. It names the internal topic that stores the state, maps requests to that
 * topic's partitions, and encodes the records, so that the runtime can treat all kinds alike.
 *
 * @param <Q> type of requests
 * @param <A> type of answers
 * @param <R> type of records
 */
public interface CoordinatorKind<Q, A, R extends CoordinatorRecord> {
  String topic();

  /**
   * Passes a request on if it is for a coordinator of this kind on this broker.
   *
   * @param to takes the request in the state machine's terms
   * @return whether it was passed on; if not, neither callback was called
   */
  boolean route(Request<?> request, Consumer<Response> answer, BiConsumer<Q, Consumer<A>> to);

  /**
   * How a request gets to its coordinator on whichever broker: the function wraps it for the leader
   * of a partition of {@link #topic}. Empty when this kind does not take the request in this way.
   */
  default Optional<Function<TopicImage, ReplicaRequest<?>>> addressing(Request<?> request) {
    return Optional.empty();
  }

  /** The partition whose leader handles the request. */
  int partitionOf(Q request, int partitions);

  /**
   * @param maxBatchBytes the largest batch that the log takes. Each record must fit into one
   */
  Coordinator<Q, A, R> create(PartitionId partition, int leaderEpoch, int maxBatchBytes);

  /** Returns whether its coordinators may act on this time. */
  default boolean believes(AgreedTime time) {
    return time.isKnown();
  }

  A refused(ErrorCode error, String reason);

  byte[] encode(R record);

  /**
   * @throws IllegalArgumentException when the bytes are not such a record
   */
  R decode(byte[] bytes);
}
