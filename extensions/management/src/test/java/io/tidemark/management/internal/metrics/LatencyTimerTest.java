package io.tidemark.management.internal.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Timer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tidemark.internal.metrics.LatencyRecorder;
import org.junit.jupiter.api.Test;

class LatencyTimerTest {
  @Test
  void each_new_latency_is_exported_once_in_the_right_prometheus_histogram_bucket() {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    LatencyRecorder recorder = new LatencyRecorder();
    recorder.record(5);
    LatencyTimer timer = new LatencyTimer(registry, Timer.builder("flush"), recorder::snapshot);

    recorder.record((1 << 20) - 1);
    timer.update();
    recorder.record((1 << 20) + 1);
    timer.update();

    assertThat(registry.scrape().lines())
        .contains(
            "# TYPE flush_seconds histogram",
            "flush_seconds_bucket{le=\"0.001048576\"} 1",
            "flush_seconds_bucket{le=\"0.002097152\"} 2",
            "flush_seconds_count 2");
  }
}
