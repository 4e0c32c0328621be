package io.tidemark.entities;

/**
 * Computes how many requests {@code EntityCalls}, the overload protection on the caller's node, may
 * have in flight to entities at a time.
 *
 * <p>Too few requests leave the entities idle, while too many wait in mailboxes, where they can no
 * longer be rejected. Like TCP Vegas, this class compares the current latency with the latency
 * measured under light load, treats the difference as queueing time, and adjusts the limit to keep
 * that time short. All times are monotonic nanoseconds.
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
  private long baseLatency;

  /**
   * The queueing time to tolerate, which is an eighth of the requests' timeout within fixed bounds.
   * Load also adds latency without any queue, for example through larger commits. With too little
   * room for that, the limit would sink until the entities are idle.
   */
  private long allowedWait = MIN_WAIT;

  private long shortestTimeout = Long.MAX_VALUE;
  private long intervalStart;
  private long answers;
  private long latencySum;
  private long inFlightSum;

  int get() {
    return limit;
  }

  long baseLatency() {
    return baseLatency;
  }

  long targetLatency() {
    return baseLatency + baseLatency / 2 + allowedWait;
  }

  /** Drops the limit to its minimum after a timeout, so that the mailboxes can drain. */
  void timedOut() {
    limit = MIN;
    endInterval();
  }

  /**
   * Records a reply, and adjusts the limit at the end of each measuring interval.
   *
   * @param inFlight the number of requests in flight when this request was sent. Using the count at
   *     the time of the reply would make the limit oscillate
   */
  void answered(long latency, long timeout, int inFlight, long now) {
    intervalStart = answers++ == 0 ? now : intervalStart;
    shortestTimeout = Math.min(shortestTimeout, timeout);
    latencySum += latency;
    inFlightSum += inFlight;
    if (now - intervalStart < INTERVAL) {
      return;
    }
    long mean = Math.max(1, latencySum / answers);
    double meanInFlight = (double) inFlightSum / answers;
    // With so few requests nothing queues, so a higher latency means slower entities or disks.
    baseLatency = baseLatency == 0 || meanInFlight <= MIN ? mean : Math.min(baseLatency, mean);
    allowedWait = Math.max(MIN_WAIT, Math.min(MAX_WAIT, shortestTimeout / 8));
    double factor = Math.min(2, (double) targetLatency() / mean);
    limit = Math.max(factor < 1 ? MIN : limit, Math.min(MAX, (int) (meanInFlight * factor)));
    endInterval();
  }

  private void endInterval() {
    shortestTimeout = Long.MAX_VALUE;
    answers = 0;
    latencySum = 0;
    inFlightSum = 0;
  }
}
