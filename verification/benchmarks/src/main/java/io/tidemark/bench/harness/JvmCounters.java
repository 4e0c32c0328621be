package io.tidemark.bench.harness;

import com.sun.management.ThreadMXBean;
import com.sun.management.UnixOperatingSystemMXBean;
import io.tidemark.testkit.internal.faults.FaultHooks;
import java.lang.management.ManagementFactory;
import java.util.Arrays;

/**
 * A snapshot of one JVM's cumulative counters and current resource usage, from which benchmarks
 * compute costs per operation and detect leaks. Messages, frames and flushes are counted by the
 * fault injection Java agent, and are 0 in a JVM without it.
 *
 * @param messages the number of messages that actors have handled
 * @param frames the number of frames sent on data and client connections
 * @param flushes the number of flushes of files and directories
 * @param allocatedBytes the total heap allocation since the JVM started
 * @param openFiles the number of file descriptors, including sockets
 */
public record JvmCounters(
    long messages,
    long frames,
    long flushes,
    long allocatedBytes,
    long heapBytes,
    long threads,
    long openFiles) {

  public static JvmCounters now() {
    return new JvmCounters(
        FaultHooks.messageCount(),
        FaultHooks.frameCount(),
        FaultHooks.flushCount(),
        totalAllocatedBytes(),
        ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed(),
        ManagementFactory.getThreadMXBean().getThreadCount(),
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getOpenFileDescriptorCount()
            : 0);
  }

  /**
   * Returns the bytes that all threads have allocated, including threads that have ended. A sum
   * over the live threads would be too low, because thread pools retire threads even under load.
   */
  private static long totalAllocatedBytes() {
    return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getTotalThreadAllocatedBytes();
  }

  static JvmCounters parse(String text) {
    long[] n = Arrays.stream(text.split(" ")).mapToLong(Long::parseLong).toArray();
    return new JvmCounters(n[0], n[1], n[2], n[3], n[4], n[5], n[6]);
  }

  String text() {
    return "%s %s %s %s %s %s %s"
        .formatted(messages, frames, flushes, allocatedBytes, heapBytes, threads, openFiles);
  }
}
