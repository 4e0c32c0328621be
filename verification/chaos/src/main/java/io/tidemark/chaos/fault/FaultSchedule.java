package io.tidemark.chaos.fault;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Derives the chaos test's sequence of faults from a random seed, so that a failed run can be
 * repeated. Each step, called an episode, has one main fault. Every kind is used once as the main
 * fault before any is repeated, so that even a short run covers many kinds.
 *
 * <p>Every third episode adds a second fault while the first is active, unless both would affect
 * the same component of the same node.
 */
public final class FaultSchedule {
  private static final int TOGETHER_EVERY = 3;

  private final SplittableRandom random;
  private final List<FaultKind> kinds;
  private final int nodes;
  /** The kinds that have not yet been the main fault in the current cycle through all kinds. */
  private final List<FaultKind> deck = new ArrayList<>();
  private int episodes;

  /**
   * Creates the schedule for a seed.
   *
   * @param kinds the kinds of fault to choose from. If the list is empty, no episode has a fault
   */
  public FaultSchedule(long seed, List<FaultKind> kinds, int nodes) {
    this.random = new SplittableRandom(seed);
    this.kinds = kinds;
    this.nodes = nodes;
  }

  public FaultEpisode next() {
    if (kinds.isEmpty()) {
      return new FaultEpisode(List.of());
    }
    if (deck.isEmpty()) {
      deck.addAll(kinds);
    }
    ChaosFault first = fault(deck.remove(random.nextInt(deck.size())), 0, durationMs());
    if (++episodes % TOGETHER_EVERY != 0) {
      return new FaultEpisode(List.of(first));
    }
    long start = random.nextLong(first.endMs() / 2);
    long end = Math.min(first.endMs(), start + random.nextLong(2_000, 7_000));
    ChaosFault second = fault(kinds.get(random.nextInt(kinds.size())), start, end);
    boolean collides =
        first.kind().part() == second.kind().part()
            && second.nodes().stream().anyMatch(first.nodes()::contains);
    return new FaultEpisode(collides ? List.of(first) : List.of(first, second));
  }

  /**
   * Chooses how long a fault lasts. Some faults end near the broker session timeout, most outlast it, and a few outlast all
   * timeouts.
   */
  private long durationMs() {
    int die = random.nextInt(10);
    return die < 3
        ? random.nextLong(1_000, 4_000)
        : die < 9 ? random.nextLong(6_000, 10_000) : random.nextLong(25_000, 32_000);
  }

  private ChaosFault fault(FaultKind kind, long startMs, long endMs) {
    int node = 1 + random.nextInt(nodes);
    int peer = 1 + (node + random.nextInt(nodes - 1)) % nodes;
    return new ChaosFault(kind, node, peer, amountMs(kind), startMs, endMs);
  }

  /** Chooses the size of a clock jump, or the delay of a DNS lookup or flush. Other faults ignore it. */
  private long amountMs(FaultKind kind) {
    if (kind == FaultKind.CLOCK_JUMP) {
      // Less than an hour: beyond it, a topic rejects the clients' timestamps by design.
      return (random.nextBoolean() ? 1 : -1) * random.nextLong(10_000, 1_800_000);
    }
    return kind == FaultKind.SLOW_DNS ? 5_000 : random.nextLong(100, 1_500);
  }
}
