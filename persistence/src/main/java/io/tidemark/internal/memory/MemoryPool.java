package io.tidemark.internal.memory;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** The accounts that count against one limit. */
record MemoryPool(LongSupplier limit, AtomicLong used, AtomicInteger accounts) {
  MemoryPool(LongSupplier limit) {
    this(limit, new AtomicLong(), new AtomicInteger());
  }

  /** Negative above the limit. */
  long free() {
    return limit.getAsLong() - used.get();
  }

  double usedRatio() {
    return (double) used.get() / limit.getAsLong();
  }
}
