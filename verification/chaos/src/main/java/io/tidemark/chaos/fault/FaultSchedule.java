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
 * the same component of the same node. The {@link LastingFaults} come first in each cycle, and have
 * their own episodes.
 */
public final class FaultSchedule {
  private static final int SECOND_FAULT_EVERY = 3;

  private final SplittableRandom random;
  private final List<FaultKind> kinds;
  private final List<FaultKind> briefKinds;
  private final int nodeCount;
  private final int runSeconds;

  /** The kinds that have not yet been the main fault in the current cycle through all kinds. */
  private final List<FaultKind> unusedKinds = new ArrayList<>();

  private int episodeCount;

  /**
   * Creates the schedule for a seed.
   *
   * @param kinds the kinds of fault to choose from. If the list is empty, no episode has a fault
   * @param runSeconds the length of the test, which determines the length of lasting faults
   */
  public FaultSchedule(long seed, List<FaultKind> kinds, int nodeCount, int runSeconds) {
    this.random = new SplittableRandom(seed);
    this.kinds = kinds;
    this.briefKinds = kinds.stream().filter(it -> !it.isLasting()).toList();
    this.nodeCount = nodeCount;
    this.runSeconds = runSeconds;
  }

  /** Returns whether a lasting fault has not yet had its first episode. */
  public boolean owesLastingFault() {
    return episodeCount < kinds.size() - briefKinds.size();
  }

  public FaultEpisode next() {
    if (kinds.isEmpty()) {
      return new FaultEpisode(List.of());
    }
    if (unusedKinds.isEmpty()) {
      unusedKinds.addAll(kinds);
    }
    episodeCount++;
    FaultKind lasting = unusedKinds.stream().filter(FaultKind::isLasting).findFirst().orElse(null);
    if (lasting != null) {
      unusedKinds.remove(lasting);
      int node = 1 + random.nextInt(nodeCount);
      return LastingFaults.plan(lasting, node, randomPeerOf(node), runSeconds, random);
    }
    ChaosFault first =
        randomFault(unusedKinds.remove(random.nextInt(unusedKinds.size())), 0, randomDurationMs());
    if (episodeCount % SECOND_FAULT_EVERY != 0) {
      return new FaultEpisode(List.of(first));
    }
    long startMs = random.nextLong(first.endMs() / 2);
    long endMs = Math.min(first.endMs(), startMs + random.nextLong(2_000, 7_000));
    ChaosFault second =
        randomFault(briefKinds.get(random.nextInt(briefKinds.size())), startMs, endMs);
    boolean collides =
        first.kind().component() == second.kind().component()
            && second.affectedNodes().stream().anyMatch(first.affectedNodes()::contains);
    return new FaultEpisode(collides ? List.of(first) : List.of(first, second));
  }

  /**
   * Chooses how long a fault lasts. Some faults end near the broker session timeout, most outlast
   * it, and a few outlast all timeouts.
   */
  private long randomDurationMs() {
    int decile = random.nextInt(10);
    return decile < 3
        ? random.nextLong(1_000, 4_000)
        : decile < 9 ? random.nextLong(6_000, 10_000) : random.nextLong(25_000, 32_000);
  }

  private ChaosFault randomFault(FaultKind kind, long startMs, long endMs) {
    int node = 1 + random.nextInt(nodeCount);
    return new ChaosFault(kind, node, randomPeerOf(node), randomAmountMs(kind), startMs, endMs);
  }

  private int randomPeerOf(int node) {
    return 1 + (node + random.nextInt(nodeCount - 1)) % nodeCount;
  }

  /**
   * Chooses the size of a clock jump, or the delay of a DNS lookup or flush. Other faults ignore
   * it.
   */
  private long randomAmountMs(FaultKind kind) {
    if (kind == FaultKind.CLOCK_JUMP) {
      // Less than an hour: beyond it, a topic rejects the clients' timestamps by design.
      return (random.nextBoolean() ? 1 : -1) * random.nextLong(10_000, 1_800_000);
    }
    return kind == FaultKind.SLOW_DNS ? 5_000 : random.nextLong(100, 1_500);
  }
}
