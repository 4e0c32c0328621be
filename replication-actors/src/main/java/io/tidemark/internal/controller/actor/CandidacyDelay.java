package io.tidemark.internal.controller.actor;

import java.time.Duration;

/**
 * Lets the other voters win an election while some running nodes cannot reach this one, for example
 * because they still have its previous IP address. As the controller, this node would fence them.
 *
 * <p>The node's vote requests are dropped for a limited time, which to the quorum looks like a loss
 * of messages. The node still votes for others. The time is limited because this node may be the
 * only one whose log is complete enough to be elected.
 */
final class CandidacyDelay {
  static final long DELAY_NANOS = Duration.ofSeconds(3).toNanos();

  /** After so long without a vote request, the next request belongs to another election. */
  static final long ELECTION_GAP_NANOS = Duration.ofSeconds(10).toNanos();

  private boolean hasRequested;
  private long firstRequestAt;
  private long lastRequestAt;

  /**
   * Returns whether a node that some peers cannot reach may send a vote request now.
   *
   * @param now a monotonic time in nanoseconds
   */
  boolean allowsRequestAt(long now) {
    if (!hasRequested || now - lastRequestAt > ELECTION_GAP_NANOS) {
      firstRequestAt = now;
    }
    hasRequested = true;
    lastRequestAt = now;
    return now - firstRequestAt >= DELAY_NANOS;
  }
}
