package io.tidemark.internal.memory;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * One limit within a node's memory budget, with the bytes in use and the number of {@code
 * MemoryAccount}s that share it. The limit is computed on demand, because the pools for caches and
 * buffers shrink as data that cannot be evicted grows.
 */
record MemoryPool(LongSupplier limit, AtomicLong used, AtomicInteger accounts) {
  MemoryPool(LongSupplier limit) {
    this(limit, new AtomicLong(), new AtomicInteger());
  }

  /** Returns the free bytes, which are negative if the limit is exceeded. */
  long free() {
    return limit.getAsLong() - used.get();
  }

  double usedRatio() {
    return (double) used.get() / limit.getAsLong();
  }
}
