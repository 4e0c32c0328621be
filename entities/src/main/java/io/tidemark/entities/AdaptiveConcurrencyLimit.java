package io.tidemark.entities;

/**
 * How many calls may be sent at a time: enough to keep the entities busy, and so few that they wait
 * only briefly in mailboxes. Like TCP Vegas, it compares the latency with the lowest one seen. All
 * times are monotonic, in nanoseconds.
 */
final class AdaptiveConcurrencyLimit {
  private static final int MIN = 16;
  private static final int FIRST = 64;
  private static final int MAX = 8_192;
  private static final long INTERVAL = 100_000_000;
  private static final long MIN_WAIT = 150_000_000;
  private static final long MAX_WAIT = 350_000_000;

  private int limit = FIRST;

  /** The mean latency without a queue; 0 until it is known. */
  private long base;

  /**
   * An eighth of the calls' time-out. Load also adds latency that is no queue, such as larger
   * commits. With too little room for that, the limit would sink until the entities are idle.
   */
  private long allowedWait = MIN_WAIT;

  private long shortestTimeout = Long.MAX_VALUE;
  private long beganAt;
  private long answers;
  private long latencies;
  private long inFlights;

  int get() {
    return limit;
  }

  long baseLatency() {
    return base;
  }

  long targetLatency() {
    return base + base / 2 + allowedWait;
  }

  /** No answer comes in time, so the mailboxes must drain. */
  void timedOut() {
    limit = MIN;
    endInterval();
  }

  /**
   * @param inFlight when the call was sent. With a later count, the limit would oscillate
   */
  void answered(long latency, long timeout, int inFlight, long now) {
    beganAt = answers++ == 0 ? now : beganAt;
    shortestTimeout = Math.min(shortestTimeout, timeout);
    latencies += latency;
    inFlights += inFlight;
    if (now - beganAt < INTERVAL) {
      return;
    }
    long mean = Math.max(1, latencies / answers);
    double meanInFlight = (double) inFlights / answers;
    // With so few calls, a higher latency is no queue: the entities or their disks are slower.
    base = base == 0 || meanInFlight <= MIN ? mean : Math.min(base, mean);
    allowedWait = Math.max(MIN_WAIT, Math.min(MAX_WAIT, shortestTimeout / 8));
    double factor = Math.min(2, (double) targetLatency() / mean);
    limit = Math.max(factor < 1 ? MIN : limit, Math.min(MAX, (int) (meanInFlight * factor)));
    endInterval();
  }

  private void endInterval() {
    shortestTimeout = Long.MAX_VALUE;
    answers = 0;
    latencies = 0;
    inFlights = 0;
  }
}
