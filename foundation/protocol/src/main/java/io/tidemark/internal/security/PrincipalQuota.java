package io.tidemark.internal.security;

/**
 * Measures one principal's requests, written bytes and read bytes per second, across all its
 * connections to a broker. Usage is counted after the fact, and the port then delays further
 * requests until the average is back within the quota. Each connection does that through its own
 * {@link QuotaPacer}s, so that a byte rate delays only its own kind of request.
 *
 * <p>This class is thread-safe, and its times come from {@link System#nanoTime}.
 */
public final class PrincipalQuota {

  /** The allowed amounts per second, where 0 means no limit. */
  record Rates(long bytesIn, long bytesOut, long requests) {}

  private volatile QuotaMeter bytesIn;
  private volatile QuotaMeter bytesOut;
  private final QuotaMeter requests;

  PrincipalQuota(Rates rates, long now) {
    this.bytesIn = new QuotaMeter(rates.bytesIn(), now);
    this.bytesOut = new QuotaMeter(rates.bytesOut(), now);
    this.requests = new QuotaMeter(rates.requests(), now);
  }

  /**
   * Applies new byte rates, also to open connections. Changing a rate cancels any delay that the
   * old rate has caused.
   */
  void updateByteRates(Rates rates, long now) {
    if (rates.bytesIn() != bytesIn.rate()) {
      bytesIn = new QuotaMeter(rates.bytesIn(), now);
    }
    if (rates.bytesOut() != bytesOut.rate()) {
      bytesOut = new QuotaMeter(rates.bytesOut(), now);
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
