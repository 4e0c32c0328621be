package io.tidemark.internal.retry;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

/**
 * The limits with which a {@link RoundPacer} batches waiting commands or queries into rounds. A
 * round is one network request, one log append, or one check that the leader has not been replaced,
 * and serves the whole batch. Users cannot configure these limits, but simulations vary them.
 *
 * @param maxRounds the maximum number of rounds in flight at once
 * @param fullRoundRequests the number of waiting commands or queries at which a batch counts as
 *     full
 * @param minLingerRequests the minimum number of expected commands or queries for which it is worth
 *     delaying a round; at least 2
 * @param slowNetworkNanos the minimum round-trip time at which the network counts as slow, so that
 *     even a batch that is not full may start before the previous round has finished; 0 to always
 *     allow that
 */
public record RoundPacerSettings(
    int maxRounds, int fullRoundRequests, int minLingerRequests, long slowNetworkNanos) {
  public static final RoundPacerSettings DEFAULT =
      new RoundPacerSettings(
          /* maxRounds= */ 32,
          /* fullRoundRequests= */ 1_000,
          /* minLingerRequests= */ 8,
          /* slowNetworkNanos= */ MILLISECONDS.toNanos(1));

  /**
   * Returns the settings for a client, whose rounds may overlap even on a fast network. The leader
   * merges the requests anyway, and one slow command must not delay the others.
   */
  public RoundPacerSettings alwaysOverlapping() {
    return new RoundPacerSettings(maxRounds, fullRoundRequests, minLingerRequests, 0);
  }
}
