package io.tidemark.internal.kafka;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Bounds the objects of the requests that the port works on. They count until the answer, also when
 * the client has left. Huge requests run one at a time beside the others, so they delay only each
 * other. Thread-safe.
 */
final class KafkaRequestMemoryLimiter {
  /** A connection may always have one such request, for example a heartbeat. */
  private static final int SMALL_BYTES = 8 << 10;

  /** A fault that loses an answer must not close the port for good. */
  private static final long LOST_NANOS = TimeUnit.MINUTES.toNanos(10);

  private record Taken(MemoryAccount from, long bytes, long at) {}

  private final MemoryAccount usual;
  private final MemoryAccount huge;
  private final long maxBytes;
  private final Map<Object, Taken> running = new LinkedHashMap<>();

  KafkaRequestMemoryLimiter(MemoryBudget budget) {
    this.usual = budget.open(MemoryCategory.REQUESTS, "kafka-port");
    this.huge = budget.open(MemoryCategory.REQUESTS, "kafka-port");
    this.maxBytes = budget.total() / 2;
  }

  /** A larger request can never run. */
  long maxBytes() {
    return maxBytes;
  }

  private boolean isHuge(long bytes) {
    return bytes > usual.limit() / 4;
  }

  /**
   * @param isAlone whether its connection has no other request
   */
  synchronized boolean admits(long bytes, boolean isAlone) {
    return isHuge(bytes)
        ? huge.bytes() == 0
        : usual.bytes() + bytes <= usual.limit() / 2 || isAlone && bytes <= SMALL_BYTES;
  }

  /** Returns what frees it. */
  synchronized Runnable take(long bytes, long now) {
    Object id = new Object();
    MemoryAccount from = isHuge(bytes) ? huge : usual;
    from.add(bytes);
    running.put(id, new Taken(from, bytes, now));
    return () -> free(id);
  }

  private synchronized void free(Object id) {
    Taken taken = running.remove(id);
    if (taken != null) {
      taken.from().add(-taken.bytes());
    }
  }

  synchronized void freeLost(long now) {
    while (!running.isEmpty() && now - running.values().iterator().next().at() > LOST_NANOS) {
      free(running.keySet().iterator().next());
    }
  }
}
