package io.tidemark.chaos.workload;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the guarantee violations that the chaos test has found for one workload or for the cluster
 * as a whole. It keeps the first example of each kind as a starting point for debugging. This class
 * is thread-safe.
 */
public final class ViolationLog {
  private final Map<ViolationKind, Long> counts = new EnumMap<>(ViolationKind.class);
  private final Map<ViolationKind, String> examples = new EnumMap<>(ViolationKind.class);

  /**
   * Adds violations without an example. A count of 0 has no effect.
   *
   * @param count may be 0
   */
  public void add(ViolationKind kind, long count) {
    add(kind, count, "");
  }

  /**
   * Adds violations with an example for the report. Only the first example of each kind is kept.
   */
  public synchronized void add(ViolationKind kind, long count, String example) {
    if (count > 0) {
      counts.merge(kind, count, Long::sum);
      examples.putIfAbsent(kind, example.isEmpty() ? "" : "; first: " + example);
    }
  }

  synchronized void addAll(ViolationLog other) {
    other.counts.forEach((kind, count) -> counts.merge(kind, count, Long::sum));
    other.examples.forEach(examples::putIfAbsent);
  }

  public synchronized long count(ViolationKind kind) {
    return counts.getOrDefault(kind, 0L);
  }

  /**
   * Returns one line for each kind of violation that has occurred, with its count and first
   * example.
   */
  public synchronized List<String> describe() {
    List<String> lines = new ArrayList<>();
    counts.forEach(
        (kind, count) ->
            lines.add(
                "%s %s (%s)%s"
                    .formatted(kind.jsonField(), count, kind.label(), examples.get(kind))));
    return lines;
  }
}
