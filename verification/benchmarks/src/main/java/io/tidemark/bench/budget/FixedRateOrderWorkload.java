package io.tidemark.bench.budget;

import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.bench.callers.CallerLoad;
import io.tidemark.bench.callers.RemoteCallers;
import io.tidemark.bench.machines.ShopService;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The workload {@code order} of the performance regression check {@code bench budget}, which counts
 * the fixed cost of an append as an embedding application pays it. Callers on the three nodes place
 * 40 orders a second, so that nearly every order needs its own append. At a higher rate, a slow
 * host would collect larger batches, which would hide the cost.
 */
public final class FixedRateOrderWorkload implements BudgetWorkload {
  private static final String PORT = "bench.budget.callers-port";
  private static final int SECONDS = 8;
  private static final CallerLoad LOAD =
      new CallerLoad(
          /* orders= */ true,
          /* types= */ 1,
          MachineType.DEFAULT_PARTITIONS,
          /* inFlight= */ 256,
          /* rate= */ 40,
          /* computeMicros= */ 0);

  /** Lets the benchmark start callers on a node. */
  public static final class OnNode extends AbstractExtensionId<Extension> {
    @Override
    public Extension createExtension(ExtendedActorSystem system) {
      int port = system.settings().config().getInt(PORT);
      RemoteCallers.serve(port, ShopService.factory(Machines.get(Adapter.toTyped(system)))::apply);
      return new Extension() {};
    }
  }

  private RemoteCallers callers;

  @Override
  public String name() {
    return "order";
  }

  @Override
  public String nodeSettings() {
    try {
      callers = new RemoteCallers();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return "akka.extensions += \"%s\", %s = %s"
        .formatted(OnNode.class.getName(), PORT, callers.port());
  }

  @Override
  public List<CostMetric> counts() {
    return List.of(
        CostMetric.FRAMES,
        CostMetric.MESSAGES,
        CostMetric.SYSTEM_CALLS,
        CostMetric.FLUSHES,
        CostMetric.WAKE_UPS,
        CostMetric.ALLOCATED_BYTES);
  }

  /** Places the first orders, which wait until the type's topic has been created. */
  @Override
  public void prepare(ProcessCluster cluster) throws Exception {
    run();
  }

  @Override
  public long run() throws Exception {
    callers.prepare(LOAD);
    callers.start();
    TimeUnit.SECONDS.sleep(SECONDS);
    return callers.stop();
  }
}
