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
  private static final int SMALL_REQUEST_BYTES = 8 << 10;

  /**
   * The time after which a reservation expires, so that a bug that loses a response cannot block
   * the port forever.
   */
  private static final long EXPIRY_NANOS = TimeUnit.MINUTES.toNanos(10);

  private record Reservation(MemoryAccount account, long bytes, long reservedAtNanos) {}

  private final MemoryAccount ordinaryRequests;
  private final MemoryAccount hugeRequests;
  private final long maxRequestBytes;
  private final Map<Object, Reservation> reservations = new LinkedHashMap<>();

  KafkaRequestMemoryLimiter(MemoryBudget budget) {
    this.ordinaryRequests = budget.open(MemoryCategory.REQUESTS, "kafka-port");
    this.hugeRequests = budget.open(MemoryCategory.REQUESTS, "kafka-port");
    this.maxRequestBytes = budget.totalBytes() / 2;
  }

  /** Returns the maximum heap that one request may need. A larger request is rejected. */
  long maxRequestBytes() {
    return maxRequestBytes;
  }

  private boolean isHuge(long bytes) {
    return bytes > ordinaryRequests.limit() / 4;
  }

  /**
   * Returns whether a request that needs this much heap can start now.
   *
   * @param isConnectionIdle whether the request's connection has no other request in flight
   */
  synchronized boolean canStart(long bytes, boolean isConnectionIdle) {
    if (isHuge(bytes)) {
      return hugeRequests.bytes() == 0;
    }
    boolean fits = ordinaryRequests.bytes() + bytes <= ordinaryRequests.limit() / 2;
    return fits || (isConnectionIdle && bytes <= SMALL_REQUEST_BYTES);
  }

  /** Reserves the bytes, and returns the action that releases them. */
  synchronized Runnable reserve(long bytes, long nowNanos) {
    Object id = new Object();
    MemoryAccount account = isHuge(bytes) ? hugeRequests : ordinaryRequests;
    account.add(bytes);
    reservations.put(id, new Reservation(account, bytes, nowNanos));
    return () -> release(id);
  }

  private synchronized void release(Object id) {
    Reservation reservation = reservations.remove(id);
    if (reservation != null) {
      reservation.account().add(-reservation.bytes());
    }
  }

  synchronized void releaseExpiredReservations(long nowNanos) {
    while (!reservations.isEmpty()
        && nowNanos - reservations.values().iterator().next().reservedAtNanos() > EXPIRY_NANOS) {
      release(reservations.keySet().iterator().next());
    }
  }
}
