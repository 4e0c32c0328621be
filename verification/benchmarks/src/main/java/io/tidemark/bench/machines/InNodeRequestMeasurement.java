package io.tidemark.bench.machines;

import io.tidemark.bench.callers.CallerLoad;
import io.tidemark.bench.callers.RemoteCallers;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.ResourceUsage;
import io.tidemark.bench.harness.ResourceUsageDelta;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.machines.Machines;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.HdrHistogram.Histogram;

/**
 * Measures the throughput and latency of state machine commands that are sent from inside the
 * nodes, as in an application that embeds Tidemark, rather than from an external client. It also
 * checks that the number of applied commands equals the number sent.
 */
final class InNodeRequestMeasurement {
  private final BenchCluster bench;
  private final RemoteCallers callers;
  private final Function<CallerLoad, ShopService> shops;

  InNodeRequestMeasurement(BenchCluster bench, RemoteCallers callers) {
    this.bench = bench;
    this.callers = callers;
    this.shops =
        ShopService.factory(
            Machines.connect(bench.processes().system(), bench.nodes().clientAddresses()));
  }

  RunResults run(CallerLoad load, DurationOptions time) throws Exception {
    callers.prepare(load);
    ShopService shop = shops.apply(load);
    for (String topic : shop.topics()) {
      bench.processes().awaitInSync("state machines ready", topic);
    }
    long ranBefore = shop.countCalls();
    callers.start();
    bench.pauseUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(time.warmup()));
    ResourceUsage before = ResourceUsage.of(bench);
    long start = System.nanoTime();
    callers.takeLatencies();
    bench.pauseUntil(start + TimeUnit.SECONDS.toNanos(time.seconds()));
    double seconds = (System.nanoTime() - start) / 1e9;
    Histogram latencies = callers.takeLatencies();
    ResourceUsageDelta used = ResourceUsageDelta.between(before, ResourceUsage.of(bench));
    long missing = callers.stop() - (shop.countCalls() - ranBefore);

    RunResults figures =
        new RunResults()
            .add("commandsPerSecond", "commands/s", latencies.getTotalCount() / seconds, 0);
    MeasurementWindow.addLatencies(figures, "", "", latencies);
    used.addTo(figures, latencies.getTotalCount());
    return figures
        .add("lost", "commands lost", Math.max(0, missing), 0)
        .add("duplicates", "commands run twice", Math.max(0, -missing), 0)
        .faultIf(missing != 0, "the state machines did not run each command exactly once");
  }
}
