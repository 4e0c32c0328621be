package io.tidemark.internal.cli;

import io.tidemark.testkit.NumberedRecords;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/** Writes a record every few milliseconds, and times the acknowledgements. */
public final class SteadyLoad implements AutoCloseable {
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final List<CompletableFuture<Long>> writes =
      Collections.synchronizedList(new ArrayList<>());
  private int reported;

  public SteadyLoad(NumberedRecords records) {
    timer.scheduleWithFixedDelay(
        () -> {
          long start = System.nanoTime();
          writes.add(records.write(1).thenApply(done -> System.nanoTime() - start));
        },
        0,
        10,
        TimeUnit.MILLISECONDS);
  }

  public int count() {
    return writes.size();
  }

  /** Waits for the writes since the last report, and fails if one has failed. */
  public void report(String phase) {
    List<CompletableFuture<Long>> all = new ArrayList<>(writes);
    long[] nanos = all.stream().skip(reported).mapToLong(NumberedRecords::await).sorted().toArray();
    reported = all.size();
    if (nanos.length > 0) {
      System.out.printf(
          Locale.ROOT,
          "%s: %d writes, p99 %.1f ms, slowest %.1f ms%n",
          phase,
          nanos.length,
          nanos[nanos.length * 99 / 100] / 1e6,
          nanos[nanos.length - 1] / 1e6);
    }
  }

  @Override
  public void close() {
    timer.shutdown();
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(timer::isTerminated);
    report("the last phase");
  }
}
