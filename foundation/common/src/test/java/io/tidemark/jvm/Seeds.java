package io.tidemark.jvm;

import java.util.concurrent.ThreadLocalRandom;

/**
 * Chooses the seeds of randomized tests, so that a developer can run exactly the cases that CI will
 * run. CI derives the environment variable {@code TIDEMARK_SEED} from the commit's tree. Without
 * that variable, each run explores other cases.
 */
public final class Seeds {
  private Seeds() {}

  /** Returns {@code TIDEMARK_SEED} if it is set, and otherwise a random seed. */
  public static long ofThisRun() {
    String seed = System.getenv("TIDEMARK_SEED");
    return seed == null ? ThreadLocalRandom.current().nextLong(1L << 40) : Long.parseLong(seed);
  }

  /** Returns the seed in a test's own system property, or {@link #ofThisRun} if that is not set. */
  public static long fromProperty(String name) {
    return Long.getLong(name, ofThisRun());
  }
}
