package io.tidemark.management.internal.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tidemark.internal.metrics.LatencyRecorder;
import java.util.List;
import org.junit.jupiter.api.Test;

class HistogramCountersTest {
  @Test
  void a_histogram_still_counts_after_a_garbage_collection() {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    LatencyRecorder recorder = new LatencyRecorder();
    HistogramCounters.bind(registry, "flush", List.of(), recorder::snapshot);

    System.gc();
    recorder.record(1_000);

    assertEquals(
        1, registry.get("tidemark.flush.duration").tag("le", "+Inf").functionCounter().count());
  }
}
