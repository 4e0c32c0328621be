package io.tidemark.bench.limits;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps checking and updating random entities and map keys while {@link LargeJournalScenario} makes
 * nodes fail, and records the slowest update. Each thread uses a disjoint set of IDs, so it always
 * knows which value to expect.
 */
final class BackgroundUpdates implements AutoCloseable {
  static final int THREADS = 20;
  private static final long PAUSE_MS = 200;

  private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
  private final List<Future<Long>> counts = new ArrayList<>();
  private final AtomicLong longestNanos = new AtomicLong();
  private volatile boolean isFinishing;

  BackgroundUpdates(LargeJournalData data, int size, Random random) {
    for (int i = 0; i < THREADS; i++) {
      int thread = i;
      counts.add(
          threads.submit(
              () -> {
                long count = 0;
                for (; !isFinishing; count++) {
                  long start = System.nanoTime();
                  data.update(random.nextInt(size / THREADS) * THREADS + thread);
                  longestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
                  TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
                }
                return count;
              }));
    }
  }

  /** Returns the duration of the slowest update that has ended since the last call. */
  double takeLongestSeconds() {
    return longestNanos.getAndSet(0) / 1e9;
  }

  /**
   * Waits for the running updates, and returns the number of all. It throws if a check has failed.
   */
  long finish() throws Exception {
    isFinishing = true;
    long sum = 0;
    for (Future<Long> count : counts) {
      sum += count.get(RetryingRequestRunner.PATIENCE_SECONDS, TimeUnit.SECONDS);
    }
    return sum;
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
