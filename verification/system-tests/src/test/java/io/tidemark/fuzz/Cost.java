package io.tidemark.fuzz;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Map;

/**
 * Allocated bytes and processor time. Unlike the time on the clock, they hardly depend on what else
 * the machine does.
 */
record Cost(long bytes, long nanos) {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final Cost NONE = new Cost(0, 0);

  /** What each thread except the caller's has used so far. */
  static Map<Long, Cost> byThread() {
    Map<Long, Cost> used = new HashMap<>();
    for (long id : THREADS.getAllThreadIds()) {
      used.put(id, new Cost(THREADS.getThreadAllocatedBytes(id), THREADS.getThreadCpuTime(id)));
    }
    used.remove(Thread.currentThread().threadId());
    return used;
  }

  /** What the newest thread with this name has used so far. */
  static Cost of(String threadName) {
    return byThread()
        .get(
            Thread.getAllStackTraces().keySet().stream()
                .filter(it -> it.getName().equals(threadName))
                .mapToLong(Thread::threadId)
                .max()
                .orElseThrow());
  }

  /** What this work uses on the calling thread. */
  static Cost ofRunning(Runnable work) {
    long bytes = THREADS.getCurrentThreadAllocatedBytes();
    long nanos = THREADS.getCurrentThreadCpuTime();
    work.run();
    return new Cost(
        THREADS.getCurrentThreadAllocatedBytes() - bytes,
        THREADS.getCurrentThreadCpuTime() - nanos);
  }

  static Cost since(Map<Long, Cost> before) {
    long bytes = 0;
    long nanos = 0;
    for (var thread : byThread().entrySet()) {
      Cost earlier = before.getOrDefault(thread.getKey(), NONE);
      // A thread that has just ended reports −1.
      bytes += Math.max(0, thread.getValue().bytes - earlier.bytes);
      nanos += Math.max(0, thread.getValue().nanos - earlier.nanos);
    }
    return new Cost(bytes, nanos);
  }

  /** The larger of both fractions. */
  double shareOf(Cost budget) {
    return Math.max((double) bytes / budget.bytes, (double) nanos / budget.nanos);
  }

  @Override
  public String toString() {
    return "%s MiB and %s ms".formatted(bytes >> 20, nanos / 1_000_000);
  }
}
