package io.tidemark.internal.retry;

/**
 * The limits with which a {@link RoundPacer} batches waiting requests into rounds. They are not
 * configurable by users; simulations vary them.
 *
 * @param maxRounds how many rounds may be under way
 * @param fullCalls a round with this many calls waits for no more
 * @param fewestGathered a round does not wait for fewer callers than this; at least 2
 * @param farNanos rounds overlap if a round trip takes at least this long
 */
public record RoundPacerSettings(int maxRounds, int fullCalls, int fewestGathered, long farNanos) {
  public static final RoundPacerSettings DEFAULT = new RoundPacerSettings(32, 1_000, 8, 1_000_000);

  /** For a client: the leader joins its requests, and one slow call must not hold up the others. */
  public RoundPacerSettings alwaysOverlapping() {
    return new RoundPacerSettings(maxRounds, fullCalls, fewestGathered, 0);
  }
}
