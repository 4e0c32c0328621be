package io.tidemark.bench.budget;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineSet;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

/**
 * The workload {@code commands} of the performance regression check {@code bench budget}, which
 * checks that concurrent state machine commands are batched efficiently. It increments 1,000
 * replicated counters round-robin with 256 commands in flight, and counts flushes, log bytes and
 * allocations.
 *
 * <p>Each run ends by compacting the log. The nodes would otherwise postpone that for up to 40 s,
 * so a fast host would leave its cost out of this workload and charge it to the next one.
 */
final class ConcurrentCommandWorkload implements BudgetWorkload {
  private static final int IN_FLIGHT = 256;
  private static final int COUNTERS = 1_000;
  private static final int WARM_UP_COMMANDS = 70_000;
  private static final int COMMANDS = 500_000;

  private ProcessCluster cluster;
  private List<MachineRef<Long>> counters;

  @Override
  public String name() {
    return "commands";
  }

  @Override
  public List<CostMetric> counts() {
    return List.of(
        CostMetric.OPERATIONS_PER_FLUSH, CostMetric.LOG_BYTES, CostMetric.ALL_ALLOCATED_BYTES);
  }

  /** Uses one long round, because a median of short rounds would hide compaction passes. */
  @Override
  public int rounds() {
    return 1;
  }

  /**
   * Subtracts nothing, because the replicas write checkpoints after the compaction, which would be
   * mistaken for background. The real background is only a small part of this workload's counts.
   */
  @Override
  public boolean subtractsBackground() {
    return false;
  }

  @Override
  public void prepare(ProcessCluster cluster) throws Exception {
    this.cluster = cluster;
    MachineSet<?, Long> set = SequentialCommandWorkload.connect(cluster);
    counters = IntStream.range(0, COUNTERS).mapToObj(it -> set.refFor("key-" + it)).toList();
    await(counters.get(0).ask(new SequentialCommandWorkload.Add(1)));
  }

  @Override
  public void warmUp() throws Exception {
    sendAndCompact(WARM_UP_COMMANDS);
  }

  @Override
  public long run() throws Exception {
    sendAndCompact(COMMANDS);
    return COMMANDS;
  }

  private void sendAndCompact(int commands) throws Exception {
    Semaphore window = new Semaphore(IN_FLIGHT);
    AtomicReference<Throwable> failed = new AtomicReference<>();
    for (int i = 0; i < commands && failed.get() == null; i++) {
      window.acquire();
      counters
          .get(i % COUNTERS)
          .ask(new SequentialCommandWorkload.Add(1))
          .whenComplete(
              (sum, failure) -> {
                if (failure != null) {
                  failed.set(failure);
                }
                window.release();
              });
    }
    window.acquire(IN_FLIGHT);
    if (failed.get() != null) {
      throw new IllegalStateException("a command failed: " + failed.get(), failed.get());
    }
    await(cluster.client().admin().compact(SequentialCommandWorkload.COUNTER.topic()));
  }
}
