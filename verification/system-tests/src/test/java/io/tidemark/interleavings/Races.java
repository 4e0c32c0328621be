package io.tidemark.interleavings;

import java.util.concurrent.atomic.AtomicReference;

/** The building blocks of the scenarios that {@code InterleavingsTest} explores. */
public final class Races {
  private Races() {}

  /** Runs two tasks concurrently, waits for both, and fails if one of them throws. */
  public static void race(Runnable first, Runnable second) {
    AtomicReference<Throwable> failure = new AtomicReference<>();
    Thread other =
        new Thread(
            () -> {
              try {
                second.run();
              } catch (RuntimeException | AssertionError e) {
                failure.set(e);
              }
            });
    other.start();
    first.run();
    try {
      other.join();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    if (failure.get() != null) {
      throw new AssertionError(failure.get());
    }
  }

  /** Replaces an assertion library, whose code Lincheck would have to instrument and explore. */
  public static void require(boolean condition, String expectation) {
    if (!condition) {
      throw new AssertionError("Expected that " + expectation);
    }
  }
}
