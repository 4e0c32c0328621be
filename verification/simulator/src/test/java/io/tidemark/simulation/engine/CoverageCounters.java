package io.tidemark.simulation.engine;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts named events, such as {@code election-unclean}, across simulation runs, to show which
 * faults and protocol paths were really exercised. Names passed to {@link #expect} are reported
 * even if they never occur.
 */
public final class CoverageCounters {
  private static final class Counter {
    private long value;
  }

  private final Map<String, Counter> counters = new HashMap<>(256);

  /**
   * Returns a constant's name as counters and the command line spell it, such as {@code
   * second-cluster}.
   */
  public static String displayName(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  public void expect(Iterable<String> names) {
    names.forEach(name -> counters.computeIfAbsent(name, key -> new Counter()));
  }

  public void count(String name) {
    counters.computeIfAbsent(name, key -> new Counter()).value++;
  }

  /** Returns the value of each counter, sorted by name. */
  public Map<String, Long> counts() {
    Map<String, Long> counts = new TreeMap<>();
    counters.forEach((name, counter) -> counts.put(name, counter.value));
    return counts;
  }
}
