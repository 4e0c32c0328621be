package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.management.internal.status.ProjectionSummary;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Registers Micrometer meters for the lag and the failures of projections. Every node reports all
 * projections, because a projection that runs on no node must not disappear from the metrics.
 */
public final class ProjectionMeters {
  private static final int MAX_PROJECTIONS = 500;

  private final MultiGauge lag;
  private final MultiGauge lagTime;
  private final MultiGauge failing;
  private volatile Map<String, ProjectionSummary> projections = Map.of();

  public ProjectionMeters(MeterRegistry registry) {
    lag =
        MultiGauge.builder("tidemark.projection.lag")
            .description("Events or records after the projection's stored offsets")
            .register(registry);
    lagTime =
        MultiGauge.builder("tidemark.projection.lag.time")
            .baseUnit("seconds")
            .description("Age of the oldest event that the projection has not processed")
            .register(registry);
    failing =
        MultiGauge.builder("tidemark.projection.failing")
            .description("Instances of the projection that are failing")
            .register(registry);
  }

  public void update(ClusterMonitor.Snapshot snapshot) {
    projections =
        snapshot.status().projections().stream()
            .sorted(Comparator.comparingLong(ProjectionSummary::lag).reversed())
            .limit(MAX_PROJECTIONS)
            .collect(Collectors.toMap(ProjectionSummary::name, it -> it));
    registerRows(lag, it -> (double) it.lag());
    registerRows(lagTime, it -> it.lagMs() / 1e3);
    registerRows(failing, it -> (double) it.failing());
  }

  /**
   * Registers one row per projection. Each row reads its current value at every scrape, and shows
   * an unknown value as NaN.
   */
  private void registerRows(MultiGauge gauge, Function<ProjectionSummary, Double> value) {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    for (String name : projections.keySet()) {
      rows.add(
          MultiGauge.Row.of(
              Tags.of("projection", name),
              () ->
                  Optional.ofNullable(projections.get(name))
                      .map(value)
                      .filter(measured -> measured >= 0)
                      .orElse(Double.NaN)));
    }
    gauge.register(rows);
  }
}
