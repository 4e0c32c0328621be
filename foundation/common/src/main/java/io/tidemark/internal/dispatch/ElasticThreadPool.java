package io.tidemark.internal.dispatch;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNull;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Runs application code, such as handlers, serializers and callbacks, which may block at any time.
 * A fixed pool could deadlock if all its threads waited for results that it has yet to deliver.
 * This pool keeps a small, fixed number of threads working, and adds one for each blocked thread,
 * up to {@link #MAX_THREADS}.
 *
 * <p>Tasks are submitted to a {@link TaskQueue}, also called a lane. The queues are served in turn
 * and each has a thread limit, so that one cannot starve the others. Callers must limit how many
 * tasks they queue. Idle threads exit, so the pool needs no shutdown. This class is thread-safe.
 */
public final class ElasticThreadPool implements Executor {
  static final int MAX_THREADS = 1_024;
  static final int LANE_THREADS = MAX_THREADS / 4;
  /** The number of threads that the lanes for external calls share. */
  private static final int CALL_THREADS = MAX_THREADS * 3 / 8;

  /** How long a worker keeps taking tasks from one lane while other lanes are waiting. */
  private static final long TURN_NANOS = MILLISECONDS.toNanos(1);
  private static final long KEEP_ALIVE_NANOS = SECONDS.toNanos(2);

/** A pool thread must not inherit the context of whichever thread happened to start it. */
private static final boolean INHERIT_THREAD_LOCALS = false;

  /**
   * A queue (lane) with its own share of the pool's threads. Its tasks start in the order of
   * submission.
   */
  public final class TaskQueue implements Executor {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final int width;
    private final int maxThreads;
    private final int ceiling;
    private boolean leavesThreads;
    private int threads;
    private int blocked;
    private boolean isReady;

    /**
     * Creates an empty queue with the given thread limits.
     *
     * @param width how many of its tasks may run at a time, not counting blocked tasks
     * @param maxThreads how many threads it may occupy, including blocked threads
     * @param ceiling the queue gets no further thread while this many of the pool's threads are busy, which reserves the remaining threads for other queues
     */
    private TaskQueue(int width, int maxThreads, int ceiling) {
      this.width = width;
      this.maxThreads = maxThreads;
      this.ceiling = ceiling;
    }

    @Override
    public void execute(Runnable task) {
      synchronized (ElasticThreadPool.this) {
        tasks.add(task);
        offer(this);
      }
      dispatch();
    }

    /**
     * Moves all tasks from the list to this queue. If the queue runs one task at a time, at most
     * one thread is woken for them.
     */
    public void drain(List<Runnable> batch) {
      if (!batch.isEmpty()) {
        synchronized (ElasticThreadPool.this) {
          tasks.addAll(batch);
          offer(this);
        }
        batch.clear();
        dispatch();
      }
    }

    public int waiting() {
      synchronized (ElasticThreadPool.this) {
        return tasks.size();
      }
    }

    /** Returns a stage with the same result or exception, whose callbacks run in this lane. They run in the urgent lane instead if the calling task is still running, because that task may be blocked on the result. */
    public <T> CompletionStage<T> deliver(CompletionStage<T> stage) {
      CompletableFuture<T> result = new CompletableFuture<>();
      long caller = currentTask();
      boolean isDone = stage.toCompletableFuture().isDone();
      stage.whenComplete(
          (value, failure) -> {
            Executor executor;
if (isDone) { executor = Runnable::run; } else if (isRunning(caller)) { executor = urgent; } else { executor = this; }
            executor.execute(
                failure == null
                    ? () -> result.complete(value)
                    : () -> result.completeExceptionally(failure));
          });
      return result;
    }

    /** Returns whether tasks are waiting and this lane is below its own thread limits. */
    private boolean wantsThread() {
      return !tasks.isEmpty() && threads - blocked < width && threads < maxThreads;
    }

    /** Returns whether the pool's current load allows this lane to get another thread. */
    private boolean mayStart() {
      boolean hasItsShare = leavesThreads && threads > 0 && busy.size() + threads >= CALL_THREADS;
      return !hasItsShare && busy.size() < ceiling && (working < parallelism || this == urgent);
    }
  }

  private final int parallelism;
  private final Consumer<Thread> prepare;
  private final TaskQueue common;
  private final TaskQueue urgent = new TaskQueue(1, LANE_THREADS, MAX_THREADS - LANE_THREADS);
  private final Worker[] workers = new Worker[MAX_THREADS];
  private final List<Worker> busy = new ArrayList<>();

  /** The workers without a task. They are reused in last-in, first-out order, so that surplus threads stay idle long enough to exit. */
  private final Deque<Worker> idle = new ArrayDeque<>();

  /** The queues that have tasks waiting and are below their own thread limits. */
  private final Deque<TaskQueue> ready = new ArrayDeque<>();

  /** The number of busy threads that are not blocked. */
  private int working;

  private long startedTasks;
  private boolean isWatched;

  /**
   * Creates a pool that starts its threads on demand.
   *
   * @param parallelism how many tasks run at a time, not counting blocked or urgent tasks
   * @param prepare sets up each new thread
   */
  ElasticThreadPool(int parallelism, Consumer<Thread> prepare) {
    this.parallelism = parallelism;
    this.prepare = prepare;
    this.common = newParallelLane();
  }

  /** Creates a lane that runs one task at a time, but starts the next if the current one blocks. */
  public TaskQueue newLane() {
    return new TaskQueue(1, LANE_THREADS, MAX_THREADS / 2);
  }

  /** Creates a lane that starts a task only when the previous one has finished. */
  public TaskQueue newOrderedLane() {
    return new TaskQueue(1, 1, MAX_THREADS / 2);
  }

  /** Creates a lane that runs as many tasks at a time as the pool's parallelism allows. */
  public TaskQueue newParallelLane() {
    return new TaskQueue(parallelism, LANE_THREADS, MAX_THREADS / 2);
  }

  /**
   * Creates a lane for external calls, where one outage may block many lanes at once. Beyond its
   * first thread, such a lane takes only as many threads as it leaves free for the others, and none
   * of those reserved for callbacks.
   */
  public TaskQueue newCallLane() {
    TaskQueue lane = newParallelLane();
    lane.leavesThreads = true;
    return lane;
  }

  /**
   * Creates the lane for actors, which has threads in reserve that blocked callbacks cannot take.
   */
  TaskQueue newActorLane() {
    return new TaskQueue(parallelism, MAX_THREADS / 2, MAX_THREADS);
  }

  /**
   * Returns the queue that is served before all others. Use it for timeouts, and for results that a
   * running task may be blocked on.
   */
  public TaskQueue urgent() {
    return urgent;
  }

  @Override
  public void execute(Runnable task) {
    common.execute(task);
  }

  /** Returns a stage with the same result, whose callbacks run in this pool and may block. */
  public <T> CompletionStage<T> deliver(CompletionStage<T> stage) {
    return common.deliver(stage);
  }

  /** Returns the ID of the task that the calling thread is running, or 0 if the thread does not belong to this pool. */
  public long currentTask() {
    return Thread.currentThread() instanceof Worker worker && workers[worker.slot] == worker
        ? worker.running
        : 0;
  }

  /**
   * Returns whether a task is still running, and may therefore be blocked on a request that it has
   * made. The result must then be delivered through {@link #urgent}, because in an ordinary queue
   * it could wait behind more blocking callbacks than there are threads.
   */
  public boolean isRunning(long task) {
    Worker worker = task == 0 ? null : workers[(int) (task % MAX_THREADS)];
    return worker != null && worker.running == task;
  }

  /** Adds the lane to those that wait for a thread, if it needs one and is not already waiting. */
  private void offer(TaskQueue lane) {
    if (!lane.isReady && lane.wantsThread()) {
      lane.isReady = true;
      ready.add(lane);
    }
  }

  /** Returns the lane to serve next, or null if no lane may start a task. */
  private @Nullable TaskQueue nextLane() {
    if (urgent.isReady && urgent.mayStart()) {
      return urgent;
    }
    if (working < parallelism && !ready.isEmpty()) {
      for (TaskQueue lane : ready) {
        if (lane.mayStart()) {
          return lane;
        }
      }
    }
    return null;
  }

  /** Assigns waiting tasks to workers and wakes them, until no lane may start another task. */
  private void dispatch() {
    for (Worker worker = assignNext(); worker != null; worker = assignNext()) {
      LockSupport.unpark(worker);
    }
  }

  /** Assigns the next task to an idle or new worker, which the caller must wake. Returns null if no task may start or no thread can be created. */
  private synchronized @Nullable Worker assignNext() {
    if (!isWatched && !ready.isEmpty()) {
      isWatched = start(new Thread(/* group= */ null, this::watch, "watch", /* stackSize= */ 0, INHERIT_THREAD_LOCALS));
    }
    TaskQueue lane = nextLane();
    if (lane == null) {
      return null;
    }
    Worker worker = idle.poll();
    if (worker == null) {
      worker = new Worker(Arrays.asList(workers).indexOf(null), lane);
      if (!start(worker)) {
        return null;
      }
      workers[worker.slot] = worker;
    }
    worker.enter(lane);
    return worker;
  }

  private boolean start(Thread thread) {
    prepare.accept(thread);
    thread.setDaemon(true);
    try {
      thread.start();
      return true;
    } catch (OutOfMemoryError limitOfTheSystem) {
      // The operating system allows no more threads. The tasks stay queued, and the next dispatch
      // tries again.
      return false;
    }
  }

  /** Periodically looks for blocked workers and replaces them. It runs on its own thread until the pool has no threads and no tasks. */
  private void watch() {
    for (int ms = BlockedTaskDetector.SLOW_MS; ms > 0; ms = findBlocked(ms)) {
      dispatch();
      LockSupport.parkNanos(MILLISECONDS.toNanos(ms));
    }
  }

  /**
   * Samples the busy threads and marks the blocked ones. Returns the milliseconds until the next
   * sample, or 0 when the pool has no threads and no tasks.
   */
  private synchronized int findBlocked(int passedMs) {
    boolean suspects = false;
    for (Worker worker : busy) {
      if (!worker.isBlocked) {
        BlockedTaskDetector.Finding found = worker.detector.look(worker.running, passedMs);
        suspects |= found != BlockedTaskDetector.Finding.WORKS;
        if (found == BlockedTaskDetector.Finding.BLOCKED) {
          worker.isBlocked = true;
          worker.lane.blocked++;
          working--;
          offer(worker.lane);
        }
      }
    }
    isWatched = !busy.isEmpty() || !idle.isEmpty() || !ready.isEmpty();
    if (!isWatched) { return 0; } return suspects ? BlockedTaskDetector.FAST_MS : BlockedTaskDetector.SLOW_MS;
  }

  private final class Worker extends Thread {
    private final int slot;
    private final BlockedTaskDetector detector = new BlockedTaskDetector(this);
    private TaskQueue lane;
    private long enteredAt;
    private boolean isBlocked;
    private long taskId;
    private volatile @Nullable Runnable task;

    /** The ID of the task while it runs; otherwise 0. */
    private volatile long running;

    Worker(int slot, TaskQueue firstLane) {
      super(/* group= */ null, null, String.valueOf(slot), /* stackSize= */ 0, INHERIT_THREAD_LOCALS); this.slot = slot; this.lane = firstLane;
    }

    /** Counts this worker as busy in the lane, and gives it the lane's first task. The caller must hold the pool's lock. */
    void enter(TaskQueue next) {
      lane = next;
      lane.threads++;
      working++;
      busy.add(this);
      enteredAt = System.nanoTime();
      take();
    }

    /** Takes the first task of the current lane, and moves that lane behind the other waiting lanes. */
    private void take() {
      // The ID encodes the slot, so that the worker can be found from the ID without a lock.
taskId = ++startedTasks * MAX_THREADS + slot;
      task = lane.tasks.remove();
      if (lane.isReady) {
        lane.isReady = false;
        ready.remove(lane);
        offer(lane);
      }
    }

    @Override
    public void run() {
      while (task != null || awaitTask()) {
        running = taskId;
        try {
          requireNonNull(task, "only the worker itself clears its task").run();
        } catch (Throwable e) {
          getUncaughtExceptionHandler().uncaughtException(this, e);
        }
        running = 0;
        // Clear an interrupt that the task left behind, so that it cannot fail the next task.
        Thread.interrupted();
        if (finish()) {
          dispatch();
        }
      }
    }

    /** Accounts for the finished task, and takes the next task or becomes idle. Returns whether there is also work for another thread. */
    private boolean finish() {
      synchronized (ElasticThreadPool.this) {
        if (!isBlocked
            && !lane.tasks.isEmpty()
            && (ready.isEmpty() || System.nanoTime() - enteredAt < TURN_NANOS)) {
          take();
          return false;
        }
        lane.threads--;
        if (isBlocked) { lane.blocked--; } else { working--; }
        isBlocked = false;
        task = null;
        busy.remove(this);
        offer(lane);
        TaskQueue next = nextLane();
        if (next == null) {
          idle.push(this);
        } else {
          enter(next);
        }
        return nextLane() != null;
      }
    }

    /** Parks until a task is assigned. Returns false if the keep-alive time passes first, in which case the worker has left the pool. */
    private boolean awaitTask() {
      long until = System.nanoTime() + KEEP_ALIVE_NANOS;
      while (task == null) {
        Thread.interrupted();
        LockSupport.parkNanos(until - System.nanoTime());
        if (System.nanoTime() - until >= 0) {
          synchronized (ElasticThreadPool.this) {
            if (idle.remove(this)) {
              workers[slot] = null;
              return false;
            }
          }
        }
      }
      return true;
    }
  }
}
