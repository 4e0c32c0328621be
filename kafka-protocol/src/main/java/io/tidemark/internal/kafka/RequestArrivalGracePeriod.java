package io.tidemark.internal.kafka;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Tells a crowd of producers from clients that hoard memory. When the port's memory is full, a
 * request of an ordinary size gets some time to arrive before it can cost a connection. After one
 * has failed to, none gets that time for a while. So hoarders cannot take turns to block the port.
 */
final class RequestArrivalGracePeriod {
  /** Twice what Kafka's producers send by default. */
  private static final int ORDINARY_BYTES = 2 << 20;

  static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);
  static final long STRICT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Map<String, Long> awaitedSince = new HashMap<>();
  private long strictUntil = Long.MIN_VALUE;

  /** How much of a connection's incomplete request counts against it. */
  long hoardedBytes(String connection, long bytes, boolean isMemoryFull, long now) {
    if (bytes > 0
        && isMemoryFull
        && now - awaitedSince.computeIfAbsent(connection, it -> now) > GRACE_NANOS) {
      strictUntil = now + STRICT_NANOS;
    }
    return bytes > ORDINARY_BYTES || now < strictUntil ? bytes : 0;
  }

  void arrived(String connection) {
    awaitedSince.remove(connection);
  }

  void closed(String connection, long now) {
    if (awaitedSince.remove(connection) != null && now >= strictUntil) {
      strictUntil = now + STRICT_NANOS;
    }
  }
}
