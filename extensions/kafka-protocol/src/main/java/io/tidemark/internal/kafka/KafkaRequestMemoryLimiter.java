package io.tidemark.internal.kafka;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Limits the heap that parsed Kafka requests occupy while a node processes them. This class is
 * thread-safe.
 *
 * <p>{@link KafkaConnectionLoop} reserves each request's estimated size here, and postpones a
 * request that does not fit. The reservation lasts until the request completes (but at most ten
 * minutes), even if the client disconnects, because the work continues. Requests that need more
 * than a quarter of the node's memory pool for requests are counted separately and run one at a
 * time, so that they cannot use up the memory of ordinary requests.
 */
final class KafkaRequestMemoryLimiter {
  /**
   * A request up to this size, such as a heartbeat, runs even when memory is exhausted, provided
   * that its connection has no other request in flight.
   */
  private static final int SMALL_BYTES = 8 << 10;

  /** The time after which a reservation expires, so that a bug that loses a response cannot block the port forever. */
  private static final long EXPIRY_NANOS = TimeUnit.MINUTES.toNanos(10);

  private record Taken(MemoryAccount from, long bytes, long at) {}

  private final MemoryAccount ordinaryRequests;
  private final MemoryAccount hugeRequests;
  private final long maxBytes;
  private final Map<Object, Taken> reservations = new LinkedHashMap<>();

  KafkaRequestMemoryLimiter(MemoryBudget budget) {
    this.ordinaryRequests = budget.open(MemoryCategory.REQUESTS, "kafka-port");
    this.hugeRequests = budget.open(MemoryCategory.REQUESTS, "kafka-port");
    this.maxBytes = budget.total() / 2;
  }

  /** Returns the maximum heap that one request may need. A larger request is rejected. */
  long maxBytes() {
    return maxBytes;
  }

  private boolean isHuge(long bytes) {
    return bytes > ordinaryRequests.limit() / 4;
  }

  /**
   * Returns whether a request that needs this much heap can start now.
   *
   * @param isAlone whether the request's connection has no other request in flight
   */
  synchronized boolean admits(long bytes, boolean isAlone) {
    if (isHuge(bytes)) { return hugeRequests.bytes() == 0; }
boolean fits = ordinaryRequests.bytes() + bytes <= ordinaryRequests.limit() / 2;
return fits || (isAlone && bytes <= SMALL_BYTES);
  }

  /** Reserves the bytes, and returns the action that releases them. */
  synchronized Runnable take(long bytes, long now) {
    Object id = new Object();
    MemoryAccount from = isHuge(bytes) ? hugeRequests : ordinaryRequests;
    from.add(bytes);
    reservations.put(id, new Taken(from, bytes, now));
    return () -> free(id);
  }

  private synchronized void free(Object id) {
    Taken taken = reservations.remove(id);
    if (taken != null) {
      taken.from().add(-taken.bytes());
    }
  }

  synchronized void freeLost(long now) {
    while (!reservations.isEmpty()
        && now - reservations.values().iterator().next().at() > EXPIRY_NANOS) {
      free(reservations.keySet().iterator().next());
    }
  }
}
