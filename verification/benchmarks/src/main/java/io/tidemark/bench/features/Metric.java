package io.tidemark.bench.features;

import com.sun.management.ThreadMXBean;
import io.tidemark.bench.harness.HostStatistics;
import io.tidemark.testkit.internal.faults.FaultHooks;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * The kinds of cost that a {@link Feature} can measure. All except {@link #TIME} are sums over this
 * JVM, which contains both the client and the embedded nodes.
 */
public enum Metric {
  /** Elapsed nanoseconds. */
  TIME,
  /** Nanoseconds of Java threads, which excludes the JIT compilers and the garbage collector. */
  CPU_TIME,
  /** Bytes read from files and sockets. */
  READ_BYTES,
  ALLOCATED_BYTES,
  /** Messages of actors and streams. It needs the JVM options that {@code bench budget} sets. */
  MESSAGES;

  /** The work that is measured. */
  interface Action {
    void run() throws Exception;
  }

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** Keeps the last value of threads that have ended, so that the sum never shrinks. */
  private static final Map<Long, Long> CPU_NANOS_BY_THREAD = new HashMap<>();

  /** Runs the action, and returns its cost divided by the number of its operations. */
  double per(long operations, Action action) throws Exception {
    long before = total();
    action.run();
    return (double) (total() - before) / operations;
  }

  private long total() {
    return switch (this) {
      case TIME -> System.nanoTime();
      case CPU_TIME -> cpuNanos();
      case READ_BYTES -> HostStatistics.bytesRead(ProcessHandle.current().pid());
      case ALLOCATED_BYTES -> THREADS.getTotalThreadAllocatedBytes();
      case MESSAGES -> FaultHooks.messageCount() + CountingStreamMailbox.messageCount();
    };
  }

  /** Adds up the threads, because the CPU time of a process advances only in steps of 10 ms. */
  private static synchronized long cpuNanos() {
    for (long thread : THREADS.getAllThreadIds()) {
      CPU_NANOS_BY_THREAD.merge(thread, THREADS.getThreadCpuTime(thread), Math::max);
    }
    return CPU_NANOS_BY_THREAD.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Formats a cost with its unit. */
  String format(double cost) {
    return switch (this) {
      case TIME -> formatNanos(cost);
      case CPU_TIME -> formatNanos(cost) + " CPU";
      case READ_BYTES, ALLOCATED_BYTES -> String.format(Locale.ROOT, "%,.0f bytes", cost);
      case MESSAGES -> String.format(Locale.ROOT, "%,.2f messages", cost);
    };
  }

  private static String formatNanos(double nanos) {
    return nanos < 100_000
        ? String.format(Locale.ROOT, "%.2f us", nanos / 1e3)
        : String.format(Locale.ROOT, "%,.2f ms", nanos / 1e6);
  }
}
