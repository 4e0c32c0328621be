package io.tidemark.internal.kafka;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether a partly received Kafka request counts towards disconnecting its client for
 * holding too much memory.
 *
 * <p>A request's buffer is allocated as soon as its length arrives. The buffer pool can therefore
 * be filled by many healthy producers, but also by attackers who never send the rest. To tell them
 * apart, a request of up to 2 MiB gets two seconds to arrive while the pool is full. If a request
 * misses that deadline or is abandoned, the grace period is suspended for all clients during the
 * next minute, so attackers cannot take turns to block the port.
 */
final class RequestArrivalGracePeriod {
  /** The largest request that gets a grace period: twice the default limit of Kafka's producers. */
  private static final int MAX_ELIGIBLE_BYTES = 2 << 20;

  static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);
  static final long SUSPENSION_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Map<String, Long> graceStartNanos = new HashMap<>();
  private long suspendedUntilNanos = Long.MIN_VALUE;

  /**
   * Returns how many bytes of a partly received request count towards disconnecting its client:
   * either all of them, or none if the grace period applies.
   */
  long chargeableBytes(String connectionId, long bytes, boolean isMemoryFull, long nowNanos) {
    if (bytes > 0
        && isMemoryFull
        && nowNanos - graceStartNanos.computeIfAbsent(connectionId, it -> nowNanos) > GRACE_NANOS) {
      suspendedUntilNanos = nowNanos + SUSPENSION_NANOS;
    }
    return bytes > MAX_ELIGIBLE_BYTES || nowNanos < suspendedUntilNanos ? bytes : 0;
  }

  /** Ends the grace period of a connection whose request has arrived completely. */
  void handleRequestReceived(String connectionId) {
    graceStartNanos.remove(connectionId);
  }

  /**
   * Forgets a closed connection. If it has abandoned a request during its grace period, suspends
   * the grace period for all clients.
   */
  void handleConnectionClosed(String connectionId, long nowNanos) {
    if (graceStartNanos.remove(connectionId) != null && nowNanos >= suspendedUntilNanos) {
      suspendedUntilNanos = nowNanos + SUSPENSION_NANOS;
    }
  }
}
