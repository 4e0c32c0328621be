package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.management.internal.status.diagnosis.Problem;
import java.util.List;
import java.util.Locale;

/**
 * Registers the Micrometer gauge {@code tidemark.problems}, which counts the problems that {@code
 * tidemark status} shows, by kind and severity, so that operators can alert on them. Every node
 * reports the problems of the whole cluster, so the values must not be summed across nodes.
 */
public final class ProblemMeters {
  private volatile List<Problem> problems = List.of();

  public ProblemMeters(MeterRegistry registry) {
    for (Problem.Kind kind : Problem.Kind.values()) {
      Gauge.builder(
              "tidemark.problems", () -> problems.stream().filter(it -> it.kind() == kind).count())
          .description("Problems of the cluster that the status on this node shows")
          .tag("kind", kind.name())
          .tag("severity", kind.severity().name().toLowerCase(Locale.ROOT))
          .register(registry);
    }
  }

  public void update(ClusterMonitor.Snapshot snapshot) {
    problems = snapshot.status().problems();
  }
}
