package io.tidemark.internal.memory;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * One limit within a node's memory budget, with the bytes in use and the number of {@code
 * MemoryAccount}s that share it. The limit is computed on demand, because the pools for caches and
 * buffers shrink as data that cannot be evicted grows.
 */
record MemoryPool(LongSupplier limit, AtomicLong usedBytes, AtomicInteger accountCount) {
  MemoryPool(LongSupplier limit) {
    this(limit, new AtomicLong(), new AtomicInteger());
  }

  /** Returns the free bytes, which are negative if the limit is exceeded. */
  long freeBytes() {
    return limit.getAsLong() - usedBytes.get();
  }

  double usedRatio() {
    return (double) usedBytes.get() / limit.getAsLong();
  }
}
