package io.tidemark.internal.protocol;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks which connection each Kafka producer from before KIP-890 currently uses, so that a delayed
 * request on a connection that the producer has abandoned cannot act on a later transaction
 * (KAFKA-17754, T16).
 *
 * <p>Such a producer keeps its epoch across transactions, so its requests do not say to which
 * transaction they belong. After a request timeout, it closes the connection and retries on a new
 * one, but TCP may still deliver the first copy much later. A request from any connection but the
 * current one is therefore rejected with a retriable error. A live producer repeats the request on
 * the same connection, which makes that connection the current one. On an abandoned connection,
 * nobody reads the error, so the request is never repeated. If a client repeats a request without
 * having waited for the response, the Kafka port reports that as a new connection.
 *
 * <p>Other requests may come between a request and its retry. For example, Kafka's Java client can
 * retry two requests to add partitions in turn, so several rejected requests are remembered.
 *
 * <p>Invariant: a producer has at most one current connection. Forgetting it is always safe and
 * costs one retry, so a new coordinator or partition leader simply starts with an empty instance.
 */
public final class ProducerConnections {
  /** The message for the retriable error with which to respond if {@link #admit} returns false. */
  public static final String RETRY_MESSAGE =
      "the request was not applied, because it could be a delayed request of an earlier transaction; a retry on the same connection is accepted";

  static final int MAX_PRODUCERS = 10_000;
  static final int MAX_REJECTED_REQUESTS = 16;

  /**
   * The connection from which a producer's latest request came.
   *
   * @param rejectedRequests the hashes of the requests whose retry would confirm the connection,
   *     oldest first; empty once it is confirmed
   */
  private record Latest(long connection, List<Integer> rejectedRequests) {
    boolean isConfirmed() {
      return rejectedRequests.isEmpty();
    }

    /**
     * Adds a rejected request. A full list keeps its first entry, to which a client returns if it
     * retries many requests in turn, and its newest ones, in case the client has given that one up.
     */
    Latest withRejection(int requestHash) {
      List<Integer> hashes = new ArrayList<>(rejectedRequests);
      if (hashes.size() == MAX_REJECTED_REQUESTS) {
        hashes.remove(/* index */ 1);
      }
      hashes.add(requestHash);
      return new Latest(connection, hashes);
    }
  }

  /** By producer ID, with the least recently used producer first. */
  private final Map<Long, Latest> latestByProducer = new LinkedHashMap<>();

  /**
   * Returns whether a request may be applied. If not, the caller must respond with a retriable
   * error, and must not retry the request itself. Producers that get a new epoch for each
   * transaction are always admitted.
   *
   * @param requestHash is equal for a request and its retry. It keeps a second delayed request on
   *     an abandoned connection from passing as the retry of the first
   */
  public boolean admit(TransactionalProducer producer, int requestHash) {
    if (!producer.legacy()) {
      return true;
    }
    Latest latest = latestByProducer.get(producer.producerId());
    if (latest == null || latest.connection() != producer.connection()) {
      put(producer.producerId(), new Latest(producer.connection(), List.of(requestHash)));
      return false;
    }
    if (latest.isConfirmed() || latest.rejectedRequests().contains(requestHash)) {
      confirm(producer);
      return true;
    }
    put(producer.producerId(), latest.withRejection(requestHash));
    return false;
  }

  /** Returns whether the producer's latest request was rejected, and has not been repeated yet. */
  public boolean awaitsRetry(long producerId) {
    Latest latest = latestByProducer.get(producerId);
    return latest != null && !latest.isConfirmed();
  }

  /**
   * Makes a request's connection the current one without a further retry. The caller must know that
   * the request cannot belong to an earlier transaction.
   */
  public void confirm(TransactionalProducer producer) {
    if (producer.legacy()) {
      put(
          producer.producerId(),
          new Latest(producer.connection(), /* rejectedRequests= */ List.of()));
    }
  }

  /**
   * Forgets the connection of a producer whose transaction is aborted. The producer may have given
   * up a write instead of retrying it, in which case no new connection has replaced the abandoned
   * one.
   */
  public void handleAbort(long producerId) {
    latestByProducer.remove(producerId);
  }

  private void put(long producerId, Latest latest) {
    latestByProducer.remove(producerId);
    if (latestByProducer.size() >= MAX_PRODUCERS) {
      latestByProducer.remove(latestByProducer.keySet().iterator().next());
    }
    latestByProducer.put(producerId, latest);
  }
}
