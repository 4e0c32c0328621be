package io.tidemark.client.internal.transport;

import akka.actor.typed.ActorRef;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.BrokerConnection;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a client from resending a fetch request, or a produce request with {@code acks = all},
 * while the original is still pending on the same connection. The retry gets the original's
 * response, and is sent only if that response is an error. This class is thread-safe.
 *
 * <p>A broker delays a client that exceeds its quota, which can trigger the client's retries.
 * Sending them would use even more of the quota and make the next delay longer.
 */
final class RetryDeduplicator {
  /**
   * Identifies a request across its retries on one connection.
   *
   * @param content equal for a request and its retries
   */
  private record Key(
      BrokerConnection connection, ActorRef<?> requester, int partition, Object content) {
    /**
     * Hashes only the requester and the partition, because the content is costly to hash, and few
     * requests wait for one partition.
     */
    @Override
    public int hashCode() {
      return 31 * requester.hashCode() + partition;
    }
  }

  private final Map<Key, CompletableFuture<Object>> pending = new ConcurrentHashMap<>();

  /**
   * Sends a request unless an earlier attempt of it is still pending on this connection, and
   * returns the reply. The reply may carry that earlier attempt's request ID.
   */
  CompletableFuture<Object> ask(BrokerConnection connection, ReplicaMessage.Ask ask) {
    Object content = deduplicationKeyOf(ask.request());
    if (content == null) {
      return connection.sendRequest(ask);
    }
    Key key = new Key(connection, ask.replyTo(), ask.request().partition().partition(), content);
    CompletableFuture<Object> earlier = pending.get(key);
    if (earlier != null && !earlier.isDone()) {
      // The original's error may have arisen before this retry and no longer apply, so send the
      // retry after all in that case.
      return earlier.thenCompose(
          reply ->
              ((ReplicaMessage.Reply) reply).response().error() == ErrorCode.NONE
                  ? earlier
                  : ask(connection, ask));
    }
    CompletableFuture<Object> response = connection.sendRequest(ask);
    pending.put(key, response);
    response.whenComplete((reply, failure) -> pending.remove(key, response));
    return response;
  }

  /**
   * Returns a value that is equal for a request and its retries, or null if the request must always
   * be sent. Record batches can be recognized only with acks=all, where they have sequence numbers.
   */
  private static @Nullable Object deduplicationKeyOf(ReplicaRequest<?> request) {
    if (request instanceof ProduceRequest produce && produce.acks() == Acks.ALL) {
      RecordBatch batch = RecordBatch.at(produce.batches(), produce.batches().position());
      return List.of(
          produce.partition(), batch.producerId(), batch.producerEpoch(), batch.baseSequence());
    }
    return request instanceof FetchRequest ? request : null;
  }
}
