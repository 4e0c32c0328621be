package io.tidemark.internal.dispatch;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;

/**
 * Decides from samples whether a task blocks its thread. It adds the planned times between samples,
 * and reads no clock: a pause of the whole JVM must not look like a blocked task.
 */
final class BlockedTaskDetector {
  static final int SLOW_MS = 10;

  /** The time between samples after a suspicion, because blocking tasks often come in crowds. */
  static final int FAST_MS = 1;

  /** For a task that computes, or just gets no processor. */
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
   * @param task the ID of the thread's task; 0 for none
   */
  Finding look(long task, int passedMs) {
    boolean isSame = task != 0 && task == lastTask;
    lastTask = task;
    ageMs = isSame ? ageMs + passedMs : 0;
    boolean waits = task != 0 && waits();
    boolean isBlocked = (isSame && hasWaited && waits) || ageMs >= LONG_TASK_MS;
    hasWaited = waits;
    return isBlocked ? Finding.BLOCKED : waits ? Finding.SUSPECT : Finding.WORKS;
  }

  /** A thread that waits for a socket or a disk is runnable, but in native code. */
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
