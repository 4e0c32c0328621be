package io.tidemark.bench.machines;

import io.tidemark.bench.callers.RemoteCallers;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.ResourceUsage;
import io.tidemark.bench.harness.ResourceUsageDelta;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.machine.Machines;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Measures the throughput and latency of state machine commands that are sent from inside the
 * nodes, as in an application that embeds Tidemark, rather than from an external client. It also
 * checks that the number of applied commands equals the number sent.
 */
record InNodeRequestMeasurement(
    RemoteCallers callers, boolean orders, int inFlight, int partitions, DurationOptions time)
    implements BenchCluster.Benchmark {
  @Override
  public RunResults run(BenchCluster bench) throws Exception {
    Machines machines =
        Machines.connect(bench.processes().system(), bench.nodes().clientAddresses());
    ShopService shop =
        new ShopService(
            machines, machines.init(BenchMachinesExtension.counters(partitions)), partitions);
    bench.processes().awaitInSync("counters ready", BenchMachinesExtension.counters(1).topic());
    bench.processes().awaitInSync("customers ready", ShopService.customers(1).topic());
    long ranBefore = shop.countCalls();

    callers.start(orders, inFlight);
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
