package io.tidemark.testkit.internal.simulation;

import java.util.concurrent.ThreadLocalRandom;
import java.util.function.ObjLongConsumer;

/**
 * Executes the test kit's randomized test of a state machine type ({@code MachineSimulation}) for
 * many random seeds. Each seed gives one run, which sends random commands to a simulated cluster
 * that suffers crashes and network faults. If a run fails, the error includes the last commands and
 * faults, and the seed with which to reproduce them.
 *
 * @param <S> type of the state
 */
public final class MachineSimulationRunner<S> {
  /** The system property with the only seed to run. */
  public static final String SEED = "tidemark.machine.seed";

  private final ReleaseUnderTest<S> release;
  private final ReleaseUnderTest<?> older;

  /**
   * @param older the older release of an upgrade test, or null
   */
  public MachineSimulationRunner(MachineSpec<S> spec, MachineSpec<?> older) {
    this.release = new ReleaseUnderTest<>(spec);
    this.older = older == null ? null : new ReleaseUnderTest<>(older);
    if (older != null && !older.type().name().equals(spec.type().name())) {
      throw new IllegalArgumentException(
          "the releases have the types '%s' and '%s', which share no state machines; keep the name"
              .formatted(older.type().name(), spec.type().name()));
    }
  }

  /**
   * @throws AssertionError when a check fails
   */
  public void run(int seeds) {
    forEachSeed(
        "Machine type '%s'".formatted(release.logic.name()),
        seeds,
        (time, seed) -> new MachineSimulationRun<>(time, release, older).run(commandsOf(seed)));
    if (System.getProperty(SEED) == null && !release.unusedRules.isEmpty()) {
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

  /**
   * Runs the test with fresh seeds, or only with the seed in the system property {@link #SEED}. A
   * failure is rethrown with its seed and the last steps of its run.
   */
  public static void forEachSeed(String what, int seeds, ObjLongConsumer<VirtualTime> run) {
    String only = System.getProperty(SEED);
    // Start just after a multiple of 1,000, so that short runs come first. Their failures are
    // easier to read.
    long first =
        only == null
            ? ThreadLocalRandom.current().nextLong(1L << 30) * 1_000 + 1
            : Long.parseLong(only);
    for (int i = 0; i < (only == null ? seeds : 1); i++) {
      long seed = first + i;
      VirtualTime time = new VirtualTime(seed);
      try {
        run.accept(time, seed);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(
            "%s%n%n%s, seed %s. Repeat it with -D%s=%s. Its steps:%n%s"
                .formatted(e.getMessage(), what, seed, SEED, seed, time.story()),
            e.getCause() == null ? e : e.getCause());
      }
    }
  }
}
