package io.tidemark.benchmark;

import java.util.List;
import java.util.stream.IntStream;

/** The median, minimum and maximum of one metric over several benchmark runs. */
record Spread(double median, double least, double most) {
  /** Needs at least one value. */
  static Spread of(List<Double> values) {
    List<Double> sorted = values.stream().sorted().toList();
    int last = sorted.size() - 1;
    double median = (sorted.get(last / 2) + sorted.get((last + 1) / 2)) / 2;
    return new Spread(median, sorted.get(0), sorted.get(last));
  }

  /**
   * Divides two systems' results round by round, because the host's speed can change between
   * rounds. Rounds for which only one system has a result are ignored.
   */
  static List<Double> ratios(List<Double> of, List<Double> to) {
    return IntStream.range(0, Math.min(of.size(), to.size()))
        .mapToObj(round -> of.get(round) / to.get(round))
        .toList();
  }
}
