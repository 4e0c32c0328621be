package io.tidemark.kubernetes;

import java.time.LocalTime;
import java.time.ZoneId;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Prints what happens in the cluster, and runs the background work of the pods and the users. An
 * exception in that work, such as the report of a node that has exited, fails the test.
 */
final class Events {
  interface Work {
    void run() throws Exception;
  }

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final AtomicReference<Throwable> firstFailure = new AtomicReference<>();

  /** Prints a line with the time of day, which the pods' logs use too. */
  static void print(String format, Object... arguments) {
    String text = String.format(Locale.ROOT, format, arguments);
    System.out.printf(
        Locale.ROOT, "%1$tT.%1$tL %2$s%n", LocalTime.now(ZoneId.systemDefault()), text);
  }

  static double secondsSince(long nanoTime) {
    return (System.nanoTime() - nanoTime) / 1e9;
  }

  Future<?> inBackground(Work work) {
    return threads.submit(
        () -> {
          try {
            work.run();
          } catch (Exception | AssertionError failure) {
            firstFailure.compareAndSet(null, failure);
          }
        });
  }

  void assertNoFailure() {
    Throwable failure = firstFailure.get();
    if (failure != null) {
      throw new AssertionError(failure.getMessage(), failure);
    }
  }
}
