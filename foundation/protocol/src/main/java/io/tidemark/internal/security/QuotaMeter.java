package io.tidemark.internal.security;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks a principal's usage against one rate of its quota. All connections of the principal share
 * the meter, so it is thread-safe.
 *
 * @param withinRateAtNanos the time from which the usage so far is within the rate. An idle client
 *     earns credit for at most one second
 */
record QuotaMeter(long rate, AtomicLong withinRateAtNanos) {
  /** The longest idle time for which a client earns credit. */
  private static final long MAX_CREDIT_NANOS = SECONDS.toNanos(1);

  QuotaMeter(long rate, long now) {
    this(rate, new AtomicLong(now - MAX_CREDIT_NANOS));
  }

  void add(long amount, long now) {
    if (rate > 0) {
      long costNanos = SECONDS.toNanos(amount) / rate;
      withinRateAtNanos.updateAndGet(
          previousNanos -> now + Math.max(previousNanos - now, -MAX_CREDIT_NANOS) + costNanos);
    }
  }

  long throttleNanos(long now) {
    return rate == 0 ? 0 : Math.max(0, withinRateAtNanos.get() - now);
  }
}
