package io.tidemark.bench;

import io.tidemark.bench.budget.Count;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;

/** Counts what an action costs a cluster whose nodes have the agent. It needs Linux. */
final class Meter {
  /** The counts of an action that took this long. */
  record Reading(Map<Count, Long> counts, double seconds, long operations) {
    double perSecond(Count count) {
      return counts.get(count) / seconds;
    }

    /** Without the heartbeats and timers of that time, of which a slower machine has more. */
    double perOperation(Count count, Reading background) {
      if (count == Count.OPERATIONS_PER_FLUSH) {
        return BenchCluster.IDS.size() / perOperation(Count.FLUSHES, background);
      }
      return Math.max(0, counts.get(count) - background.perSecond(count) * seconds) / operations;
    }
  }

  private final BenchCluster bench;

  /** Keeps the last value of threads that have ended, so that the sum never shrinks. */
  private final Map<String, Long> sleepsByThread = new HashMap<>();

  Meter(BenchCluster bench) {
    this.bench = bench;
  }

  /**
   * @param action returns the number of its operations
   */
  Reading measure(Callable<Long> action) throws Exception {
    Map<Count, Long> before = readNodes();
    long allocated = ProcessCounts.now().allocatedBytes();
    long start = System.nanoTime();
    long operations = action.call();
    double seconds = (System.nanoTime() - start) / 1e9;
    allocated = ProcessCounts.now().allocatedBytes() - allocated;
    Map<Count, Long> counts = readNodes();
    counts.replaceAll((count, after) -> after - before.get(count));
    counts.put(Count.CLIENT_ALLOCATED_BYTES, allocated);
    counts.put(Count.ALL_ALLOCATED_BYTES, counts.get(Count.ALLOCATED_BYTES) + allocated);
    return new Reading(counts, seconds, operations);
  }

  private Map<Count, Long> readNodes() throws Exception {
    Map<Count, Long> sums = new EnumMap<>(Count.class);
    for (int id : BenchCluster.IDS) {
      long pid = bench.nodes().process(id).pid();
      ProcessCounts counts = bench.processCountsOf(id, false);
      sums.merge(Count.MESSAGES, counts.messages(), Long::sum);
      sums.merge(Count.FLUSHES, counts.flushes(), Long::sum);
      sums.merge(Count.ALLOCATED_BYTES, counts.allocatedBytes(), Long::sum);
      sums.merge(
          Count.LOG_BYTES, bench.countsOf(id, false).bytes() / BenchCluster.IDS.size(), Long::sum);
      sums.merge(Count.SYSTEM_CALLS, Machine.systemCalls(pid), Long::sum);
      sums.merge(Count.WRITTEN_BYTES, Machine.bytesPassed(pid), Long::sum);
      Machine.sleepsByThread(pid)
          .forEach((thread, n) -> sleepsByThread.merge(thread, n, Math::max));
    }
    sums.put(Count.WAKE_UPS, sleepsByThread.values().stream().mapToLong(Long::longValue).sum());
    return sums;
  }
}
