package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tidemark.internal.metrics.LatencyHistogram;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Exports a latency histogram that Tidemark already maintains to Micrometer, as one counter per
 * bucket. Using Micrometer's own histograms would mean recording every request a second time.
 *
 * <p>As in a Prometheus histogram, the counters are cumulative and their tag {@code le} is the
 * bucket's upper bound in seconds, so {@code histogram_quantile} works on them.
 */
final class HistogramCounters {
  /** Upper bounds as powers of 2 in nanoseconds, from 0.26 ms to 34 s. */
  private static final List<Integer> BOUNDS =
      List.of(18, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 32, 35);

  private HistogramCounters() {}

  /**
   * @param tags alternating tag names and values
   * @param times supplies the histogram, or null while there is none
   */
  static void bind(
      MeterRegistry registry,
      String name,
      List<String> tags,
      Supplier<@Nullable LatencyHistogram> times) {
    for (int power : BOUNDS) {
      long bound = 1L << power;
      bind(registry, name, tags, Double.toString(bound / 1e9), times, bound - 1);
    }
    bind(registry, name, tags, "+Inf", times, Long.MAX_VALUE);
  }

  private static void bind(
      MeterRegistry registry,
      String name,
      List<String> tags,
      String label,
      Supplier<@Nullable LatencyHistogram> times,
      long bound) {
    // Micrometer holds its object only weakly, so the function must keep the supplier alive.
    FunctionCounter.builder(
            "tidemark." + name + ".duration", times, any -> countOf(times.get(), bound))
        .tags(tags.toArray(String[]::new))
        .tag("le", label)
        .description("Counts by duration in seconds, for histogram_quantile")
        .register(registry);
  }

  private static double countOf(@Nullable LatencyHistogram times, long bound) {
    return times == null ? 0 : times.countUpTo(bound);
  }
}
