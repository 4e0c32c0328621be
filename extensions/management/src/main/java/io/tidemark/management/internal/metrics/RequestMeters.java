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
  private static final List<String> REQUEST_TYPES =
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
    REQUEST_TYPES.forEach(requestType -> registerMeters(registry, requestType));
  }

  /** Copies the requests' new durations into the timers. */
  public void update() {
    durations.forEach(LatencyTimer::update);
  }

  private void registerMeters(MeterRegistry registry, String requestType) {
    FunctionTimer.builder(
            "tidemark.requests",
            node,
            it -> sumStatistic(requestType, RequestStatistics::responseCount),
            it -> sumStatistic(requestType, request -> request.times().sumNanos()),
            TimeUnit.NANOSECONDS)
        .tag("request", requestType)
        .description("Answered requests, and their time with waits for records and replicas")
        .register(registry);
    FunctionCounter.builder(
            "tidemark.request.errors",
            node,
            it -> sumStatistic(requestType, RequestStatistics::errors))
        .tag("request", requestType)
        .description("Requests that were answered with an error")
        .register(registry);
    if (requestType.equals("Produce") || requestType.startsWith("Fetch")) {
      FunctionCounter.builder(
              "tidemark.request.records",
              node,
              it -> sumStatistic(requestType, RequestStatistics::bytes))
          .tag("request", requestType)
          .baseUnit("bytes")
          .description("Size of the records that were written or read")
          .register(registry);
    }
    Timer.Builder timer =
        Timer.builder("tidemark.request.duration")
            .tag("request", requestType)
            .description("Durations of requests");
    durations.add(new LatencyTimer(registry, timer, () -> latenciesOf(requestType)));
  }

  private long sumStatistic(String requestType, ToLongFunction<RequestStatistics> value) {
    return node.requestStatistics().stream()
        .filter(it -> it.request().equals(requestType))
        .mapToLong(value)
        .sum();
  }

  private LatencyHistogram latenciesOf(String requestType) {
    return node.requestStatistics().stream()
        .filter(it -> it.request().equals(requestType))
        .map(RequestStatistics::times)
        .findAny()
        .orElse(LatencyHistogram.EMPTY);
  }
}
