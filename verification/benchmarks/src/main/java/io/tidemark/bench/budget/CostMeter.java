package io.tidemark.bench.budget;

import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.HostStatistics;
import io.tidemark.bench.harness.JvmCounters;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Counts the actor messages, flushes, system calls and bytes that an action costs a local cluster,
 * for the performance regression check {@code bench budget}. It reads all counters before and after
 * the action. They come from the JVMs, from Linux's {@code /proc}, and from the fault injection
 * Java agent, with which the nodes must be started.
 */
final class CostMeter {
  /** The counts of an action that took this long. */
  record Reading(Map<CostMetric, Long> counts, double seconds, long operations) {
    /** A second in which nothing was counted. */
    static final Reading NOTHING = new Reading(Map.of(), 1, 0);

    double perSecond(CostMetric count) {
      return counts.getOrDefault(count, 0L) / seconds;
    }

    /**
     * Returns the cost per operation after subtracting background activity, such as heartbeats. A
     * slower host takes longer, and would otherwise report a higher cost.
     */
    double perOperation(CostMetric count, Reading background) {
      if (count == CostMetric.OPERATIONS_PER_FLUSH) {
        return BenchCluster.IDS.size() / perOperation(CostMetric.FLUSHES, background);
      }
      return Math.max(0, counts.get(count) - background.perSecond(count) * seconds) / operations;
    }
  }

  private final BenchCluster bench;

  /** Keeps the last value of threads that have ended, so that the sum never shrinks. */
  private final Map<String, Long> sleepsByThread = new HashMap<>();

  CostMeter(BenchCluster bench) {
    this.bench = bench;
  }

  /**
   * @param action returns the number of its operations
   */
  Reading measure(Callable<Long> action) throws Exception {
    Map<CostMetric, Long> before = readNodes();
    long allocated = JvmCounters.now().allocatedBytes();
    long start = System.nanoTime();
    long operations = action.call();
    double seconds = (System.nanoTime() - start) / 1e9;
    allocated = JvmCounters.now().allocatedBytes() - allocated;
    Map<CostMetric, Long> counts = readNodes();
    counts.replaceAll((count, after) -> after - before.get(count));
    counts.put(CostMetric.CLIENT_ALLOCATED_BYTES, allocated);
    counts.put(CostMetric.ALL_ALLOCATED_BYTES, counts.get(CostMetric.ALLOCATED_BYTES) + allocated);
    return new Reading(counts, seconds, operations);
  }

  private Map<CostMetric, Long> readNodes() throws Exception {
    Map<CostMetric, Long> sums = new EnumMap<>(CostMetric.class);
    for (int id : BenchCluster.IDS) {
      long pid = bench.nodes().process(id).pid();
      JvmCounters counts = bench.processCountsOf(id, false);
      sums.merge(CostMetric.MESSAGES, counts.messages(), Long::sum);
      sums.merge(CostMetric.FRAMES, counts.frames(), Long::sum);
      sums.merge(CostMetric.FLUSHES, counts.flushes(), Long::sum);
      sums.merge(CostMetric.ALLOCATED_BYTES, counts.allocatedBytes(), Long::sum);
      sums.merge(
          CostMetric.LOG_BYTES,
          bench.countsOf(id, false).bytes() / BenchCluster.IDS.size(),
          Long::sum);
      sums.merge(CostMetric.SYSTEM_CALLS, HostStatistics.systemCalls(pid), Long::sum);
      sums.merge(CostMetric.READ_BYTES, HostStatistics.bytesRead(pid), Long::sum);
      sums.merge(CostMetric.WRITTEN_BYTES, HostStatistics.bytesPassed(pid), Long::sum);
      HostStatistics.sleepsByThread(pid)
          .forEach((thread, n) -> sleepsByThread.merge(thread, n, Math::max));
    }
    sums.put(
        CostMetric.WAKE_UPS, sleepsByThread.values().stream().mapToLong(Long::longValue).sum());
    return sums;
  }
}
