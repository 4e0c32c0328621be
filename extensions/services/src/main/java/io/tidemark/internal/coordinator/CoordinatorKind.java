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
 * @param <A> type of responses
 * @param <R> type of records
 */
public interface CoordinatorKind<Q, A, R extends CoordinatorRecord> {
  /** Returns the name of the internal topic that stores these coordinators' state. */
  String topic();

  /**
   * Passes a request on if it is for a coordinator of this kind on this broker.
   *
   * @param handler receives the request and its callback, converted to this kind's own types
   * @return whether the request was passed on; if not, neither callback was called
   */
  boolean route(
      Request<?> request, Consumer<Response> callback, BiConsumer<Q, Consumer<A>> handler);

  /**
   * Returns a function that wraps the request for the leader of the responsible partition of {@link
   * #topic}, so that it can reach a coordinator on any broker. The result is empty if this kind
   * does not forward such requests.
   */
  default Optional<Function<TopicImage, ReplicaRequest<?>>> forwardingFunction(Request<?> request) {
    return Optional.empty();
  }

  /** Returns the partition of the internal topic whose leader handles the request. */
  int partitionOf(Q request, int partitionCount);

  /**
   * Creates the coordinator for one partition and leader epoch.
   *
   * @param maxBatchBytes the size of the largest batch that the log accepts. Each record must fit
   *     into one batch
   */
  Coordinator<Q, A, R> create(PartitionId partition, int leaderEpoch, int maxBatchBytes);

  /**
   * Returns whether the cluster's agreed wall-clock time is reliable enough for this kind's
   * coordinators to act on.
   */
  default boolean trustsTime(AgreedTime time) {
    return time.isKnown();
  }

  A errorResponse(ErrorCode error, String reason);

  byte[] encode(R record);

  /**
   * Deserializes a record that {@link #encode} has written.
   *
   * @throws IllegalArgumentException when the bytes are not such a record
   */
  R decode(byte[] bytes);
}
