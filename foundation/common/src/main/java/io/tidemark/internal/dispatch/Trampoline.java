package io.tidemark.internal.dispatch;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;

/**
 * Runs a task, and then runs the tasks that it submitted on the same thread, in order, instead of
 * handing them to a thread pool. A request that passes through three actors thus needs only one
 * thread. Under light load, waking other threads would cost more than processing the request.
 *
 * <p>{@link TrampolineExecutor} submits the actors' tasks here. Once 32 tasks are waiting or the
 * thread has been busy for 1 ms, further tasks go to the thread pool, so that heavy load is still
 * spread over several threads.
 *
 * <p>Tasks can also {@link #defer} an action, such as writing to a socket, until the last task has
 * run. The messages of several partitions then share one system call.
 */
public final class Trampoline {
  static final int MAX_TASKS = 32;
  static final long MAX_NANOS = MILLISECONDS.toNanos(1);

  private static final ThreadLocal<Trampoline> OF_THREAD = ThreadLocal.withInitial(Trampoline::new);

  private record Task(Runnable work, Executor pool) {}

  private final Queue<Task> queue = new ArrayDeque<>();
  private final Queue<Runnable> deferred = new ArrayDeque<>();
  private boolean open;
  private LongSupplier nanos = System::nanoTime;
  private long openUntil;

  private Trampoline() {}

  /**
   * Runs the task, and then the tasks that it submitted. If the first task throws, the caller
   * receives the exception after the other tasks have run.
   */
  public static void run(Runnable first) {
    run(first, System::nanoTime);
  }

  /**
   * Runs the task and the tasks that it submitted, and measures the time limit with the given clock.
   *
   * @param nanos a monotonic clock
   */
  static void run(Runnable first, LongSupplier nanos) {
    Trampoline here = OF_THREAD.get();
    if (here.open) {
      // The enclosing call runs the submitted tasks.
      first.run();
      return;
    }
    here.open = true;
    here.nanos = nanos;
    here.openUntil = nanos.getAsLong() + MAX_NANOS;
    try {
      first.run();
    } finally {
      here.runQueued();
      here.open = false;
      here.drainDeferred();
    }
  }

  /**
   * Runs the action after this thread's tasks, and only once, however many of them defer the same
   * object. It runs at once outside a trampoline, or if too many actions are waiting.
   */
  public static void defer(Runnable action) {
    Trampoline here = OF_THREAD.get();
    if (!here.open || here.deferred.size() >= MAX_TASKS) {
      action.run();
      return;
    }
    if (!here.deferred.contains(action)) {
      here.deferred.add(action);
    }
  }

  /** Runs this thread's deferred actions now. Call this before an operation that could block. */
  public static void runDeferred() {
    OF_THREAD.get().drainDeferred();
  }

  private void drainDeferred() {
    for (Runnable next = deferred.poll(); next != null; next = deferred.poll()) {
      runReportingFailure(next);
    }
  }

  /**
   * Queues the work on the current thread, if that thread is running a trampoline that has room.
   *
   * @param pool runs the work if this thread has been busy for too long
   * @return false if the work was not accepted
   */
  static boolean offer(Runnable work, Executor pool) {
    Trampoline here = OF_THREAD.get();
    return here.open
        && here.queue.size() < MAX_TASKS
        && !here.isLate()
        && here.queue.add(new Task(work, pool));
  }

  private boolean isLate() {
    return nanos.getAsLong() - openUntil > 0;
  }

  private void runQueued() {
    for (Task next = queue.poll(); next != null; next = queue.poll()) {
      if (isLate()) {
        handOver();
        drainDeferred();
      }
      runReportingFailure(next.work);
    }
  }

  /** Passes all queued tasks to their thread pools, because this thread has been busy for too long. */
  private void handOver() {
    int count = queue.size();
    for (int i = 0; i < count; i++) {
      Task task = queue.remove();
      try {
        task.pool.execute(task.work);
      } catch (RejectedExecutionException e) {
        // The pool has shut down since the task was accepted, so run the task on this thread.
        queue.add(task);
      }
    }
  }

  /** Runs a task, and passes any exception to the thread's uncaught exception handler, as a pool would. The other tasks thus still run. */
  private static void runReportingFailure(Runnable task) {
    try {
      task.run();
    } catch (Throwable e) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
    }
  }
}
