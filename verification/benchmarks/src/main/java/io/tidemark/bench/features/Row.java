package io.tidemark.bench.features;

import io.tidemark.bench.features.fixture.Fixture;
import java.util.List;
import java.util.Locale;

/**
 * A row of {@code bench features}: an operation, and the target that its cost should meet.
 *
 * @param name selects the row on the command line
 * @param seconds how long each size is warmed up and measured, or 0 for a single measurement
 */
record Row(String name, Operation operation, Side feature, Target target, int seconds) {
  /** Prepares one side of the comparison for an input of the given size. */
  interface Side {
    Feature prepare(Fixture fixture, int size) throws Exception;
  }

  /**
   * Says what is measured.
   *
   * @param description a format with {@code %s} for the size
   */
  record Operation(String description, Metric metric, List<Integer> sizes) {
    String describe(int size) {
      return description.formatted(String.format(Locale.ROOT, "%,d", size));
    }
  }

  /** The feature may cost up to {@code maxRatio} times as much as the peer. */
  record Target(double maxRatio, String peerName, Side peer) {
    /** Returns the target of a feature that has a fixed limit instead of a peer. */
    static Target limit(double cost) {
      return new Target(1, "limit", (fixture, size) -> metric -> cost);
    }
  }

  boolean needsKafka() {
    return name.startsWith("kafka");
  }
}
