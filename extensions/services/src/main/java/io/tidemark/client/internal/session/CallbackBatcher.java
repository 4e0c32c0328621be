package io.tidemark.client.internal.session;

import io.tidemark.client.internal.core.session.SessionOperation.Delivery;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the callbacks of completed commands and queries in a client of state machines or of the
 * replicated journal. It hands them to the application's thread pool in batches, which saves a
 * thread switch per reply. This class is thread-safe.
 *
 * <p>A callback in that pool may send another request and block until the reply arrives. So if the
 * task that sent a request is still running, the reply is delivered with priority instead of
 * queueing behind blocked callbacks. This does not apply to replies that must be delivered in
 * order.
 */
final class CallbackBatcher {
  private final ElasticThreadPool pool;
  private final ElasticThreadPool.TaskQueue pooledLane;
  private final ElasticThreadPool.TaskQueue orderedLane;
  private final List<Runnable> urgent = new ArrayList<>();
  private final List<Runnable> pooled = new ArrayList<>();
  private final List<Runnable> ordered = new ArrayList<>();

  CallbackBatcher(ElasticThreadPool pool) {
    this.pool = pool;
    this.pooledLane = pool.newLane();
    this.orderedLane = pool.newOrderedLane();
  }

  /**
   * Returns the ID of the pool's task that the current thread is running, or 0 if the thread is not
   * in the pool.
   */
  long currentTaskId() {
    return pool.currentTaskId();
  }

  /**
   * Returns whether the task that sent a request is still running, and so may be blocked on the
   * reply.
   */
  boolean isCallerRunning(long callerTaskId) {
    return pool.isRunning(callerTaskId);
  }

  /**
   * Keeps a callback until the next {@link #deliver}, or runs it immediately if its delivery is
   * {@code DIRECT}.
   */
  void add(Runnable callback, Delivery delivery, long callerTaskId) {
    if (delivery == Delivery.DIRECT) {
      callback.run();
      return;
    }
    synchronized (this) {
      if (delivery == Delivery.ORDERED) {
        ordered.add(callback);
      } else if (isCallerRunning(callerTaskId)) {
        urgent.add(callback);
      } else {
        pooled.add(callback);
      }
    }
  }

  /** Hands the collected callbacks to the thread pool. */
  synchronized void deliver() {
    pool.urgentLane().drainFrom(urgent);
    pooledLane.drainFrom(pooled);
    orderedLane.drainFrom(ordered);
  }
}
