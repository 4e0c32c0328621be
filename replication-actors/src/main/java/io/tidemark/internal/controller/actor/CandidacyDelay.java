package io.tidemark.internal.controller.actor;

import java.time.Duration;

/**
 * Lets the other voters win an election while some running nodes cannot reach this one, for example
 * because they still have its previous IP address. As the controller, this node would fence them.
 *
 * <p>The node's pre-vote requests are dropped for a limited time, which to the quorum looks like a
 * loss of messages. The node still votes for others. The time is limited because this node may be
 * the only one whose log is complete enough to be elected. It then leads only until a member of the
 * Akka cluster has copied that log, and resigns in favor of that member.
 */
final class CandidacyDelay {
  static final long DELAY_NANOS = Duration.ofSeconds(3).toNanos();

  /**
   * The gap between two pre-vote requests beyond which the second counts as the start of another
   * election, even in the same epoch.
   */
  static final long ELECTION_GAP_NANOS = Duration.ofSeconds(10).toNanos();

  private int epoch = -1;
  private long firstRequestNanos;
  private long lastRequestNanos;

  /**
   * Returns whether a node that some peers cannot reach may send a pre-vote request now.
   *
   * @param requestEpoch the request's epoch, which pre-votes do not raise
   * @param nowNanos a monotonic time in nanoseconds
   */
  boolean allowsPreVote(int requestEpoch, long nowNanos) {
    if (requestEpoch != epoch || nowNanos - lastRequestNanos > ELECTION_GAP_NANOS) {
      firstRequestNanos = nowNanos;
    }
    epoch = requestEpoch;
    lastRequestNanos = nowNanos;
    return nowNanos - firstRequestNanos >= DELAY_NANOS;
  }
}
