package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tidemark.internal.metrics.LatencyHistogram;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Exports a latency histogram that Tidemark already maintains as a Micrometer timer with buckets.
 * Micrometer cannot read a histogram from a function, and recording each duration a second time
 * would slow down the requests. So a background thread periodically copies the new durations.
 */
final class LatencyTimer {
  /** The buckets' upper bounds are powers of 2 in nanoseconds, from 0.26 ms to 34 s. */
  private static final Duration[] BUCKET_BOUNDS =
      IntStream.of(18, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 32, 35)
          .mapToObj(power -> Duration.ofNanos(1L << power))
          .toArray(Duration[]::new);

  private final Timer timer;
  private final Supplier<LatencyHistogram> source;
  private LatencyHistogram lastCopied;

  /**
   * Registers the timer. It counts only the durations from now on, so that no update has to copy
   * everything that the node has measured since it started.
   */
  LatencyTimer(MeterRegistry registry, Timer.Builder timer, Supplier<LatencyHistogram> source) {
    this.timer = timer.serviceLevelObjectives(BUCKET_BOUNDS).register(registry);
    this.source = source;
    this.lastCopied = source.get();
  }

  /** Copies the durations that the histogram has gained since the last update into the timer. */
  void update() {
    LatencyHistogram current = source.get();
    current.forEachSince(lastCopied, nanos -> timer.record(nanos, TimeUnit.NANOSECONDS));
    lastCopied = current;
  }
}
