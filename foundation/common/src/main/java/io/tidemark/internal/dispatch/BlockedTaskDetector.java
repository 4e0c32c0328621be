package io.tidemark.internal.dispatch;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;

/**
 * Detects that a task is blocking a thread of the {@link ElasticThreadPool}, so that the pool can
 * start another thread. The pool samples each busy thread every few milliseconds. A task counts as
 * blocked if two consecutive samples find its thread waiting or in native code, such as a socket
 * read, or if it has run for 200 ms. Brief waits to enter a {@code synchronized} block do not
 * count.
 *
 * <p>The running time is the sum of the planned sampling intervals. If it came from a clock, a
 * garbage collection pause would make every task look blocked.
 */
final class BlockedTaskDetector {
  static final int SLOW_MS = 10;

  /**
   * The shorter sampling interval once a thread was seen waiting, because many tasks often block
   * together.
   */
  static final int FAST_MS = 1;

  /** After this time, a task counts as blocked even if it is computing or waiting for a CPU. */
  private static final int LONG_TASK_MS = 200;

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  enum Finding {
    WORKS,
    SUSPECT,
    BLOCKED
  }

  private final Thread thread;
  private long lastTask;
  private int ageMs;
  private boolean hasWaited;

  BlockedTaskDetector(Thread thread) {
    this.thread = thread;
  }

  /**
   * Samples the thread's state, and returns whether its task is running, may be blocked or is blocked.
   *
   * @param task the ID of the thread's current task, or 0 if it has none
   * @param passedMs the planned interval since the previous sample
   */
  Finding look(long task, int passedMs) {
    boolean isSame = task != 0 && task == lastTask;
    lastTask = task;
    ageMs = isSame ? ageMs + passedMs : 0;
    boolean waits = task != 0 && waits();
    boolean isBlocked = (isSame && hasWaited && waits) || ageMs >= LONG_TASK_MS;
    hasWaited = waits;
    if (isBlocked) { return Finding.BLOCKED; } return waits ? Finding.SUSPECT : Finding.WORKS;
  }

  /**
   * Returns whether the thread is waiting. Native code counts as waiting, because the JVM reports a
   * thread in a socket or disk call as runnable.
   */
  @SuppressWarnings("deprecation") // Java 17 has no threadId().
  private boolean waits() {
    Thread.State state = thread.getState();
    if (state == Thread.State.RUNNABLE) {
      ThreadInfo info = THREADS.getThreadInfo(thread.getId());
      return info != null && info.isInNative();
    }
    return state != Thread.State.BLOCKED || ageMs >= 2 * SLOW_MS;
  }
}
