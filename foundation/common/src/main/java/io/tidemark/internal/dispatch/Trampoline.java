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

  private static final ThreadLocal<Trampoline> CURRENT = ThreadLocal.withInitial(Trampoline::new);

  private record Task(Runnable work, Executor pool) {}

  private final Queue<Task> queue = new ArrayDeque<>();
  private final Queue<Runnable> deferred = new ArrayDeque<>();
  private boolean isActive;
  private LongSupplier nanoClock = System::nanoTime;
  private long deadlineNanos;

  private Trampoline() {}

  /**
   * Runs the task, and then the tasks that it submitted. If the first task throws, the caller
   * receives the exception after the other tasks have run.
   */
  public static void run(Runnable firstTask) {
    run(firstTask, System::nanoTime);
  }

  /**
   * Runs the task and the tasks that it submitted, and measures the time limit with the given
   * clock.
   *
   * @param nanoClock a monotonic clock
   */
  static void run(Runnable firstTask, LongSupplier nanoClock) {
    Trampoline trampoline = CURRENT.get();
    if (trampoline.isActive) {
      // The enclosing call runs the submitted tasks.
      firstTask.run();
      return;
    }
    trampoline.isActive = true;
    trampoline.nanoClock = nanoClock;
    trampoline.deadlineNanos = nanoClock.getAsLong() + MAX_NANOS;
    try {
      firstTask.run();
    } finally {
      trampoline.runQueued();
      trampoline.isActive = false;
      trampoline.drainDeferred();
    }
  }

  /**
   * Runs the action after this thread's tasks, and only once, however many of them defer the same
   * object. It runs at once outside a trampoline, or if too many actions are waiting.
   */
  public static void defer(Runnable action) {
    Trampoline trampoline = CURRENT.get();
    if (!trampoline.isActive || trampoline.deferred.size() >= MAX_TASKS) {
      action.run();
      return;
    }
    if (!trampoline.deferred.contains(action)) {
      trampoline.deferred.add(action);
    }
  }

  /** Runs this thread's deferred actions now. Call this before an operation that could block. */
  public static void runDeferred() {
    CURRENT.get().drainDeferred();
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
    Trampoline trampoline = CURRENT.get();
    return trampoline.isActive
        && trampoline.queue.size() < MAX_TASKS
        && !trampoline.isPastDeadline()
        && trampoline.queue.add(new Task(work, pool));
  }

  private boolean isPastDeadline() {
    return nanoClock.getAsLong() - deadlineNanos > 0;
  }

  private void runQueued() {
    for (Task next = queue.poll(); next != null; next = queue.poll()) {
      if (isPastDeadline()) {
        moveQueuedTasksToPools();
        drainDeferred();
      }
      runReportingFailure(next.work);
    }
  }

  /**
   * Passes all queued tasks to their thread pools, because this thread has been busy for too long.
   */
  private void moveQueuedTasksToPools() {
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

  /**
   * Runs a task, and passes any exception to the thread's uncaught exception handler, as a pool
   * would. The other tasks thus still run.
   */
  private static void runReportingFailure(Runnable task) {
    try {
      task.run();
    } catch (Throwable e) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
    }
  }
}
