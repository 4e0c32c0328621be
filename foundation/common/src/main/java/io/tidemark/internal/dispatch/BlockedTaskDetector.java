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
  static final int NORMAL_INTERVAL_MS = 10;

  /**
   * The shorter sampling interval once a thread was seen waiting, because many tasks often block
   * together.
   */
  static final int FAST_INTERVAL_MS = 1;

  /** After this time, a task counts as blocked even if it is computing or waiting for a CPU. */
  private static final int LONG_TASK_MS = 200;

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  enum TaskState {
    RUNNING,
    POSSIBLY_BLOCKED,
    BLOCKED
  }

  private final Thread thread;
  private long lastTaskId;
  private int taskAgeMs;
  private boolean wasWaiting;

  BlockedTaskDetector(Thread thread) {
    this.thread = thread;
  }

  /**
   * Samples the thread's state, and returns whether its task is running, may be blocked or is
   * blocked.
   *
   * @param taskId the ID of the thread's current task, or 0 if it has none
   * @param elapsedMs the planned interval since the previous sample
   */
  TaskState sample(long taskId, int elapsedMs) {
    boolean isSameTask = taskId != 0 && taskId == lastTaskId;
    lastTaskId = taskId;
    taskAgeMs = isSameTask ? taskAgeMs + elapsedMs : 0;
    boolean isWaiting = taskId != 0 && isThreadWaiting();
    boolean isBlocked = (isSameTask && wasWaiting && isWaiting) || taskAgeMs >= LONG_TASK_MS;
    wasWaiting = isWaiting;
    if (isBlocked) {
      return TaskState.BLOCKED;
    }
    return isWaiting ? TaskState.POSSIBLY_BLOCKED : TaskState.RUNNING;
  }

  /**
   * Returns whether the thread is waiting. Native code counts as waiting, because the JVM reports a
   * thread in a socket or disk call as runnable.
   */
  private boolean isThreadWaiting() {
    Thread.State state = thread.getState();
    if (state == Thread.State.RUNNABLE) {
      ThreadInfo info = THREADS.getThreadInfo(thread.threadId());
      return info != null && info.isInNative();
    }
    return state != Thread.State.BLOCKED || taskAgeMs >= 2 * NORMAL_INTERVAL_MS;
  }
}
