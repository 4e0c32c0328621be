package io.tidemark.chaos.fault;

import java.util.List;
import java.util.SplittableRandom;

/**
 * Plans the episodes of the faults that outlast the timeouts of Akka's membership. Akka's split
 * brain resolver would act about 25 s into a fault, so even the shortest run keeps these faults for
 * longer than that. A longer run keeps them for minutes.
 */
final class LastingFaults {
  private static final long MIN_BROKEN_LINK_MS = 35_000;
  private static final long MIN_DEATH_MS = 55_000;
  private static final long MAX_MS = 300_000;

  private LastingFaults() {}

  /**
   * Returns the episode for a lasting fault.
   *
   * @param peer the other end of a broken link, or the first node to restart beside a dead node
   * @param runSeconds the length of the whole test
   */
  static FaultEpisode plan(
      FaultKind kind, int node, int peer, int runSeconds, SplittableRandom random) {
    long runMs = runSeconds * 1_000L;
    if (kind != FaultKind.DEAD_NODE) {
      long durationMs = Math.max(MIN_BROKEN_LINK_MS, Math.min(runMs / 30, MAX_MS));
      return new FaultEpisode(List.of(new ChaosFault(kind, node, peer, 0, 0, durationMs)));
    }
    long durationMs = Math.max(MIN_DEATH_MS, Math.min(runMs / 10, MAX_MS));
    // The IDs of the three nodes add up to 6.
    int thirdNode = 6 - node - peer;
    boolean killsFirst = random.nextBoolean();
    // The first restart comes before a resolver would have removed the dead node. The second comes
    // so that it can end in time, which in a long run is after all of Akka's timeouts.
    return new FaultEpisode(
        List.of(
            new ChaosFault(kind, node, peer, 0, 0, durationMs),
            restart(killsFirst, peer, node, random.nextLong(5_000, 15_000)),
            restart(!killsFirst, thirdNode, node, durationMs / 2)));
  }

  private static ChaosFault restart(boolean kills, int node, int deadNode, long startMs) {
    FaultKind kind = kills ? FaultKind.KILL : FaultKind.RESTART;
    return new ChaosFault(kind, node, deadNode, 0, startMs, startMs + 1_000);
  }
}
