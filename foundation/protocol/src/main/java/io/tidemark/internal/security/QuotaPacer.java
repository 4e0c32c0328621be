package io.tidemark.internal.security;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.function.Supplier;

/**
 * Decides when one connection may next write, or next read, under a byte rate that it shares with
 * the other connections of its principal. If each connection waited until the shared usage was
 * within the rate, the quickest connection could take the whole quota, and no client could be told
 * how long it has to wait.
 *
 * <p>Invariant: a delay is fixed when it begins. Only a change of the rate can shorten it, and
 * nothing lengthens it but this connection's own traffic. One thread at a time may use a pacer.
 */
public final class QuotaPacer {
  /**
   * The longest delay of a connection's first request. Without a delay, a client could evade its
   * quota by reconnecting. With a longer one, it could time out on every new connection.
   */
  private static final long MAX_FIRST_DELAY_NANOS = SECONDS.toNanos(10);

  private final Supplier<QuotaMeter> meter;
  private boolean hasBegun;
  private long notBeforeNanos;

  QuotaPacer(Supplier<QuotaMeter> meter) {
    this.meter = meter;
  }

  /** Returns whether the principal has a limit for this kind of traffic. */
  public boolean isLimited() {
    return meter.get().rate() > 0;
  }

  /**
   * Lowers the size limit of a fetch to one second of the rate, so that the delay after the fetch
   * is short. A replica still returns at least one batch.
   *
   * @param fetches the number of fetches that share this second
   */
  public int capFetchBytes(int maxBytes, int fetches) {
    long rate = meter.get().rate();
    return rate == 0 ? maxBytes : (int) Math.min(maxBytes, Math.max(1, rate / fetches));
  }

  /** Returns how long the connection's next request of this kind must wait, or 0. */
  public long delayNanos(long now) {
    long sharedDelayNanos = meter.get().throttleNanos(now);
    if (!hasBegun) {
      hasBegun = true;
      notBeforeNanos = now + Math.min(sharedDelayNanos, MAX_FIRST_DELAY_NANOS);
    }
    return Math.clamp(notBeforeNanos - now, 0, sharedDelayNanos);
  }

  /** Counts transferred bytes, and begins the delay that pays for the principal's usage so far. */
  public void record(long bytes, long now) {
    QuotaMeter current = meter.get();
    current.add(bytes, now);
    hasBegun = true;
    notBeforeNanos = now + current.throttleNanos(now);
  }
}
