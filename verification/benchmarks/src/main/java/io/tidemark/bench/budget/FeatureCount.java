package io.tidemark.bench.budget;

import static io.tidemark.bench.budget.CostMetric.ALLOCATED_BYTES;
import static io.tidemark.bench.budget.CostMetric.MESSAGES;
import static io.tidemark.bench.budget.CostMetric.READ_BYTES;

import io.tidemark.bench.features.MeasuringMain.Job;
import io.tidemark.bench.features.MeasuringProcess;
import io.tidemark.bench.features.Metric;
import io.tidemark.bench.features.Rounds;
import io.tidemark.bench.features.Rounds.Round;
import java.io.IOException;
import java.util.List;

/**
 * A line of {@code budget.txt} that counts a cost of a row of {@code bench features}. Background
 * work can only add to a count, so the lowest of several rounds is reported.
 *
 * @param isFactor whether the line limits the cost divided by that on a tenth of the input
 */
record FeatureCount(String row, int size, CostMetric metric, boolean isFactor) {
  static final List<FeatureCount> ALL =
      List.of(
          cost("actorBacklog", 50_000, MESSAGES),
          cost("shardedBacklog", 50_000, MESSAGES),
          cost("idleActors", 200, MESSAGES),
          cost("plainSink", 50_000, MESSAGES),
          // <!-- akka -->
          cost("fromSnapshots", 4_000, MESSAGES),
          // <!-- /akka -->
          cost("denseRecovery", 2_000, READ_BYTES),
          factor("pageOfIds", 4_000, READ_BYTES),
          factor("pageOfIds", 4_000, ALLOCATED_BYTES),
          factor("queryFromNow", 4_000, READ_BYTES),
          factor("queryFromNow", 4_000, ALLOCATED_BYTES),
          factor("loadEnvelope", 2_000, READ_BYTES),
          factor("loadEnvelope", 2_000, ALLOCATED_BYTES));

  /** Counts need hardly any warmup. */
  private static final double PATIENCE = 0.25;

  /** Keeps the factor between two tiny numbers of bytes from depending on a single heartbeat. */
  private static final double MIN_PEER_BYTES = 16 << 10;

  private static FeatureCount cost(String row, int size, CostMetric metric) {
    return new FeatureCount(row, size, metric, false);
  }

  private static FeatureCount factor(String row, int size, CostMetric metric) {
    return new FeatureCount(row, size, metric, true);
  }

  /** Returns its name in {@code budget.txt}. */
  String work() {
    return isFactor ? row + "Factor" : row;
  }

  double measure(MeasuringProcess process) throws IOException {
    Rounds rounds =
        process.measure(new Job(row, size, Metric.valueOf(metric.name()), PATIENCE, isFactor));
    double cost = rounds.quantile(0, Round::cost);
    return isFactor ? cost / Math.max(MIN_PEER_BYTES, rounds.quantile(0, Round::peerCost)) : cost;
  }
}
