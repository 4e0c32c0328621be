package io.tidemark.client.internal.metrics;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Reports how full the buffers of one kind are. It asks the buffers only when a metric is read, so
 * filling a buffer costs nothing extra. This class is thread-safe.
 */
public final class BufferUsage {
  private record Buffer(LongSupplier usedBytes, long limitBytes) {}

  private final Set<Buffer> buffers = ConcurrentHashMap.newKeySet();

  BufferUsage() {}

  /** Includes a buffer until the returned action is run. */
  public Runnable add(LongSupplier usedBytes, long limitBytes) {
    Buffer buffer = new Buffer(usedBytes, limitBytes);
    buffers.add(buffer);
    return () -> buffers.remove(buffer);
  }

  /** Returns the total of all buffers. */
  public long usedBytes() {
    return buffers.stream().mapToLong(it -> it.usedBytes().getAsLong()).sum();
  }

  /** Returns the used fraction of the fullest buffer, or 0 if there is no buffer. */
  public double highestRatio() {
    return buffers.stream()
        .mapToDouble(it -> (double) it.usedBytes().getAsLong() / it.limitBytes())
        .max()
        .orElse(0);
  }
}
