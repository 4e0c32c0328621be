package io.tidemark.retry;

/**
 * The limits of a {@link RoundPacer}. Only simulations use others than the default.
 *
 * @param maxRounds how many rounds may be under way
 * @param fullCalls a round with this many calls waits for no more
 * @param fewestGathered a round does not wait for fewer callers than this; at least 2
 * @param farNanos rounds overlap if a round trip takes at least this long
 */
public record Pacing(int maxRounds, int fullCalls, int fewestGathered, long farNanos) {
  public static final Pacing DEFAULT = new Pacing(32, 1_000, 8, 1_000_000);

  /** For a client: the leader joins its requests, and one slow call must not hold up the others. */
  public Pacing alwaysOverlapping() {
    return new Pacing(maxRounds, fullCalls, fewestGathered, 0);
  }
}
