package io.tidemark.bench.harness;

import com.sun.management.ThreadMXBean;
import com.sun.management.UnixOperatingSystemMXBean;
import io.tidemark.testkit.internal.faults.FaultHooks;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * A snapshot of one JVM's cumulative counters and current resource usage, from which benchmarks
 * compute costs per operation and detect leaks. Messages and flushes are counted by the fault
 * injection Java agent, and are 0 in a JVM without it.
 *
 * @param messages the number of messages that actors have handled
 * @param flushes the number of flushes of files and directories
 * @param allocatedBytes the total heap allocation since the JVM started
 * @param openFiles the number of file descriptors, including sockets
 */
public record JvmCounters(
    long messages,
    long flushes,
    long allocatedBytes,
    long heapBytes,
    long threads,
    long openFiles) {

  /** Keeps the last value of threads that have ended, so that the sum never shrinks. */
  private static final Map<Long, Long> ALLOCATED_BY_THREAD = new HashMap<>();

  public static synchronized JvmCounters now() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long[] ids = threads.getAllThreadIds();
    long[] allocated = threads.getThreadAllocatedBytes(ids);
    for (int i = 0; i < ids.length; i++) {
      ALLOCATED_BY_THREAD.merge(ids[i], allocated[i], Math::max);
    }
    return new JvmCounters(
        FaultHooks.messages(),
        FaultHooks.flushes(),
        ALLOCATED_BY_THREAD.values().stream().mapToLong(Long::longValue).sum(),
        ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed(),
        ids.length,
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getOpenFileDescriptorCount()
            : 0);
  }

  static JvmCounters parse(String text) {
    long[] n = Arrays.stream(text.split(" ")).mapToLong(Long::parseLong).toArray();
    return new JvmCounters(n[0], n[1], n[2], n[3], n[4], n[5]);
  }

  String text() {
    return "%s %s %s %s %s %s"
        .formatted(messages, flushes, allocatedBytes, heapBytes, threads, openFiles);
  }
}
