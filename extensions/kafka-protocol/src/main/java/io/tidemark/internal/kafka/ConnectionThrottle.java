package io.tidemark.internal.kafka;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.security.PrincipalQuota;
import io.tidemark.internal.security.QuotaPacer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * Applies a user's quotas to one connection of a Kafka client. The write quota counts and delays
 * only Produce requests, and the read quota only Fetch requests, so that neither holds up the
 * user's heartbeats, commits or other traffic.
 *
 * <p>A response is never delayed. It reports how long the next request will be (KIP-219), so that
 * the client waits instead of timing out. Only the port's network thread may use this class.
 */
final class ConnectionThrottle {
  private final PrincipalQuota quota;
  private final QuotaPacer writes;
  private final QuotaPacer reads;
  private boolean wasLastRequestAWrite;

  ConnectionThrottle(PrincipalQuota quota) {
    this.quota = quota;
    this.writes = quota.newWritePacer();
    this.reads = quota.newReadPacer();
  }

  /** Returns how long a request that has arrived must wait for its byte quota, or 0. */
  long startDelayNanos(ApiKeys api, long now) {
    return switch (api) {
      case PRODUCE -> writes.delayNanos(now);
      case FETCH -> reads.delayNanos(now);
      default -> 0;
    };
  }

  /**
   * Returns how long the connection's next request must stay unread, or 0. A producer's requests
   * wait in the socket, because they are too large to wait in memory.
   */
  long readDelayNanos(long now) {
    long writeDelayNanos = wasLastRequestAWrite ? writes.delayNanos(now) : 0;
    return Math.max(quota.requestDelayNanos(now), writeDelayNanos);
  }

  /** Counts a request that starts, and lowers a fetch's size limit to what the quota allows. */
  void handleRequest(AbstractRequest request, int requestBytes, long now) {
    quota.recordRequest(now);
    wasLastRequestAWrite = request.apiKey() == ApiKeys.PRODUCE;
    if (wasLastRequestAWrite) {
      writes.record(requestBytes, now);
    } else if (request instanceof FetchRequest fetch) {
      fetch.data().setMaxBytes(reads.capFetchBytes(fetch.maxBytes(), /* fetches= */ 1));
    }
  }

  /** Counts the records of a fetch, and writes the throttle time into a response of any API. */
  void handleResponse(AbstractResponse response, long now) {
    if (response instanceof FetchResponse fetched && reads.isLimited()) {
      reads.record(recordBytesOf(fetched), now);
    }
    long delayNanos =
        Math.max(quota.requestDelayNanos(now), startDelayNanos(response.apiKey(), now));
    if (delayNanos > 0) {
      long delayMs = Math.ceilDiv(delayNanos, MILLISECONDS.toNanos(1));
      response.maybeSetThrottleTimeMs((int) Math.min(delayMs, Integer.MAX_VALUE));
    }
  }

  private static long recordBytesOf(FetchResponse response) {
    return response.data().responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .mapToLong(FetchResponse::recordsSize)
        .sum();
  }
}
