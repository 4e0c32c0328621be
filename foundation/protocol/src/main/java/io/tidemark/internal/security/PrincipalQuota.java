package io.tidemark.internal.security;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures one principal's requests, written bytes and read bytes per second, across all its
 * connections to a broker. Usage is counted after the fact, and the port then delays further
 * requests until the average is back within the quota. Each connection does that through its own
 * {@link QuotaPacer}s, so that a byte rate delays only its own kind of request.
 *
 * <p>This class is thread-safe, and its times come from {@link System#nanoTime}.
 */
public final class PrincipalQuota {

  /** The longest idle time for which a client earns credit. */
  private static final long MAX_CREDIT_NANOS = SECONDS.toNanos(1);

  /** The allowed amounts per second, where 0 means no limit. */
  record Rates(long bytesIn, long bytesOut, long requests) {}

  /**
   * Tracks the usage against one rate.
   *
   * @param withinRateAtNanos the time from which the usage so far is within the rate. An idle
   *     client earns credit for at most one second
   */
  record Meter(long rate, AtomicLong withinRateAtNanos) {
    Meter(long rate, long now) {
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

  private volatile Meter bytesIn;
  private volatile Meter bytesOut;
  private final Meter requests;

  PrincipalQuota(Rates rates, long now) {
    this.bytesIn = new Meter(rates.bytesIn(), now);
    this.bytesOut = new Meter(rates.bytesOut(), now);
    this.requests = new Meter(rates.requests(), now);
  }

  /**
   * Applies new byte rates, also to open connections. Changing a rate cancels any delay that the
   * old rate has caused.
   */
  void updateByteRates(Rates rates, long now) {
    if (rates.bytesIn() != bytesIn.rate()) {
      bytesIn = new Meter(rates.bytesIn(), now);
    }
    if (rates.bytesOut() != bytesOut.rate()) {
      bytesOut = new Meter(rates.bytesOut(), now);
    }
  }

  /** Counts a request of any kind against the request rate. */
  public void recordRequest(long now) {
    requests.add(1, now);
  }

  /** Returns how long the next request must wait for the request rate, or 0. */
  public long requestDelayNanos(long now) {
    return requests.throttleNanos(now);
  }

  /** Creates the pacer for the writes of one connection. */
  public QuotaPacer newWritePacer() {
    return new QuotaPacer(() -> bytesIn);
  }

  /** Creates the pacer for the reads of one connection. */
  public QuotaPacer newReadPacer() {
    return new QuotaPacer(() -> bytesOut);
  }
}
