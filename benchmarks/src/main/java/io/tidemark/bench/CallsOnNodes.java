package io.tidemark.bench;

import io.tidemark.bench.callers.RemoteCallers;
import io.tidemark.bench.machines.BenchMachines;
import io.tidemark.bench.machines.Shop;
import io.tidemark.machine.Machines;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** Measures calls that begin in the nodes' own processes, as an application's do. */
record CallsOnNodes(
    RemoteCallers callers, boolean orders, int inFlight, int partitions, TimeOptions time)
    implements BenchCluster.Benchmark {
  @Override
  public Figures run(BenchCluster bench) throws Exception {
    Machines machines =
        Machines.connect(bench.processes().system(), bench.nodes().clientAddresses());
    Shop shop = new Shop(machines, machines.init(BenchMachines.counters(partitions)), partitions);
    bench.processes().awaitInSync("counters ready", BenchMachines.counters(1).topic());
    bench.processes().awaitInSync("customers ready", Shop.customers(1).topic());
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

    Figures figures =
        new Figures()
            .add("commandsPerSecond", "commands/s", latencies.getTotalCount() / seconds, 0);
    Window.addLatencies(figures, "", "", latencies);
    used.addTo(figures, latencies.getTotalCount());
    return figures
        .add("lost", "commands lost", Math.max(0, missing), 0)
        .add("duplicates", "commands run twice", Math.max(0, -missing), 0)
        .faultIf(missing != 0, "the machines have not run each command once");
  }
}
