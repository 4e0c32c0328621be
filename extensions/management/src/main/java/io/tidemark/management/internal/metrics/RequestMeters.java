package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.metrics.LatencyHistogram;
import io.tidemark.internal.security.RequestStatistics;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/**
 * Registers Micrometer meters for the count, latency, errors and bytes of the requests that this
 * node's broker serves, such as produce and fetch. Rare request types are omitted to keep the
 * number of time series low.
 */
public final class RequestMeters {
  private static final List<String> KINDS =
      List.of(
          "Produce",
          "Fetch",
          "FetchFollower",
          "ListOffsets",
          "Group.Heartbeat",
          "Group.CommitOffsets");

  private final Node node;
  private final List<LatencyTimer> durations = new ArrayList<>();

  public RequestMeters(MeterRegistry registry, Node node) {
    this.node = node;
    KINDS.forEach(kind -> bind(registry, kind));
  }

  /** Copies the requests' new durations into the timers. */
  public void update() {
    durations.forEach(LatencyTimer::update);
  }

  private void bind(MeterRegistry registry, String kind) {
    FunctionTimer.builder(
            "tidemark.requests",
            node,
            it -> count(kind, RequestStatistics::answered),
            it -> count(kind, request -> request.times().sumNanos()),
            TimeUnit.NANOSECONDS)
        .tag("request", kind)
        .description("Answered requests, and their time with waits for records and replicas")
        .register(registry);
    FunctionCounter.builder(
            "tidemark.request.errors", node, it -> count(kind, RequestStatistics::errors))
        .tag("request", kind)
        .description("Requests that were answered with an error")
        .register(registry);
    if (kind.equals("Produce") || kind.startsWith("Fetch")) {
      FunctionCounter.builder(
              "tidemark.request.records", node, it -> count(kind, RequestStatistics::bytes))
          .tag("request", kind)
          .baseUnit("bytes")
          .description("Size of the records that were written or read")
          .register(registry);
    }
    Timer.Builder timer =
        Timer.builder("tidemark.request.duration")
            .tag("request", kind)
            .description("Durations of requests");
    durations.add(new LatencyTimer(registry, timer, () -> timesOf(kind)));
  }

  private long count(String kind, ToLongFunction<RequestStatistics> value) {
    return node.requests().stream().filter(it -> it.request().equals(kind)).mapToLong(value).sum();
  }

  private LatencyHistogram timesOf(String kind) {
    return node.requests().stream()
        .filter(it -> it.request().equals(kind))
        .map(RequestStatistics::times)
        .findAny()
        .orElse(LatencyHistogram.EMPTY);
  }
}
