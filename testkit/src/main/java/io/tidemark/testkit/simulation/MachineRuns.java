package io.tidemark.testkit.simulation;

import java.util.concurrent.ThreadLocalRandom;

/**
 * Runs the seeds of one test.
 *
 * @param <S> type of the state
 */
public final class MachineRuns<S> {
  /** The system property with the only seed to run. */
  public static final String SEED = "tidemark.machine.seed";

  private final Release<S> release;
  private final Release<?> older;

  /**
   * @param older null for none
   */
  public MachineRuns(MachineSpec<S> spec, MachineSpec<?> older) {
    this.release = new Release<>(spec);
    this.older = older == null ? null : new Release<>(older);
    if (older != null && !older.type().name().equals(spec.type().name())) {
      throw new IllegalArgumentException(
          "the releases have the types '%s' and '%s', which share no machines; keep the name"
              .formatted(older.type().name(), spec.type().name()));
    }
  }

  /**
   * @throws AssertionError when a check fails
   */
  public void run(int seeds) {
    String only = System.getProperty(SEED);
    if (only != null) {
      runSeed(Long.parseLong(only));
      return;
    }
    // The short histories come first, because they are easier to read.
    long before = ThreadLocalRandom.current().nextLong(1L << 30) * 1_000;
    for (int i = 1; i <= seeds; i++) {
      runSeed(before + i);
    }
    if (!release.unusedRules.isEmpty()) {
      throw new AssertionError(
          "A rule was never checked, because no %s has run. Create it in the commands, or with withQueries"
              .formatted(release.unusedRules.iterator().next().calls().getSimpleName()));
    }
  }

  private static int commandsOf(long seed) {
    if (seed % 500 == 0) {
      return 1_500;
    }
    return seed % 20 == 0 ? 150 : 30;
  }

  private void runSeed(long seed) {
    VirtualTime time = new VirtualTime(seed);
    try {
      new MachineRun<>(time, release, older).run(commandsOf(seed));
    } catch (AssertionError e) {
      throw new AssertionError(
          "%s%n%nMachine type '%s', seed %d. Repeat it with -D%s=%d. Its steps:%n%s"
              .formatted(e.getMessage(), release.logic.name(), seed, SEED, seed, time.story()),
          e.getCause());
    }
  }
}
