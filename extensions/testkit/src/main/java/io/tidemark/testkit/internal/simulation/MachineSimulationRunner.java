package io.tidemark.testkit.internal.simulation;

import java.util.SplittableRandom;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes the test kit's randomized test of a state machine type ({@code MachineSimulation}) for
 * many random seeds. Each seed gives one run, which sends random commands to a simulated cluster
 * that suffers crashes and network faults. If a run fails, the error includes the last commands and
 * faults, and the seed with which to reproduce them.
 *
 * @param <S> type of the state
 */
public final class MachineSimulationRunner<S> {
  /** The name of the system property that restricts the test to one given seed. */
  public static final String SEED_PROPERTY = "tidemark.machines.seed";

  private final ReleaseUnderTest<S> release;
  private final @Nullable ReleaseUnderTest<?> olderRelease;

  /**
   * Prepares the handlers and serializers that all runs share.
   *
   * @param olderRelease the older release of an upgrade test, or null
   */
  public MachineSimulationRunner(MachineSpec<S> spec, @Nullable MachineSpec<?> olderRelease) {
    this.release = new ReleaseUnderTest<>(spec);
    this.olderRelease = olderRelease == null ? null : new ReleaseUnderTest<>(olderRelease);
    if (olderRelease != null && !olderRelease.type().name().equals(spec.type().name())) {
      throw new IllegalArgumentException(
          "the releases have the types '%s' and '%s', which share no state machines; keep the name"
              .formatted(olderRelease.type().name(), spec.type().name()));
    }
  }

  /**
   * Runs one simulation for each of the given number of seeds.
   *
   * @throws AssertionError if a run fails, or if no run has exercised one of the test's rules
   */
  public void run(int seedCount) {
    forEachSeed(
        "Machine type '%s'".formatted(release.logic.name()),
        seedCount,
        (time, seed) ->
            new MachineSimulationRun<>(time, release, olderRelease).run(commandCountFor(seed)));
    if (System.getProperty(SEED_PROPERTY) == null && !release.unusedRules.isEmpty()) {
      throw new AssertionError(
          "A rule was never checked, because no %s has run. Create it in the commands, or with withQueries"
              .formatted(release.unusedRules.iterator().next().requestClass().getSimpleName()));
    }
  }

  /**
   * Returns how many commands a run sends. It depends only on the seed, so that a run can be
   * reproduced.
   */
  private static int commandCountFor(long seed) {
    if (seed % 500 == 0) {
      return 1_500;
    }
    return seed % 20 == 0 ? 150 : 30;
  }

  /**
   * Runs the test with fresh seeds, or only with the seed in the system property {@link
   * #SEED_PROPERTY}. A failure is rethrown with its seed and the last steps of its run.
   */
  public static void forEachSeed(String testName, int seedCount, ObjLongConsumer<VirtualTime> run) {
    String fixedSeed = System.getProperty(SEED_PROPERTY);

    long firstSeed = fixedSeed == null ? randomFirstSeed() : Long.parseLong(fixedSeed);
    int runs = fixedSeed == null ? seedCount : 1;
    for (int i = 0; i < runs; i++) {
      long seed = firstSeed + i;
      VirtualTime time = new VirtualTime(seed);
      try {
        run.accept(time, seed);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(
            "%s%n%n%s, seed %s. Repeat it with -D%s=%s. Its steps:%n%s"
                .formatted(e.getMessage(), testName, seed, SEED_PROPERTY, seed, time.formatTrace()),
            e.getCause() == null ? e : e.getCause());
      }
    }
  }

  /**
   * Returns a random seed just after a multiple of 1,000, so that short runs come first. Their
   * failures are easier to read. The environment variable {@code TIDEMARK_SEED} makes the choice
   * repeatable.
   */
  private static long randomFirstSeed() {
    String runSeed = System.getenv("TIDEMARK_SEED");
    var random =
        runSeed == null ? new SplittableRandom() : new SplittableRandom(runSeed.hashCode());
    return random.nextLong(1L << 30) * 1_000 + 1;
  }
}
