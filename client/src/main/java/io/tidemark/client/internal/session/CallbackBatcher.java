package io.tidemark.client.internal.session;

import io.tidemark.client.internal.core.session.SessionOperation.Delivery;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the callbacks of a {@link SessionClient}'s completed commands and queries, and hands
 * them to the application's thread pool in batches, which saves a thread switch per reply. A reply
 * that a running task of that pool may be blocked on bypasses the others, unless it must be
 * delivered in order. This class is thread-safe.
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

  /** See {@link ElasticThreadPool#currentTask}. */
  long caller() {
    return pool.currentTask();
  }

  boolean isAwaited(long caller) {
    return pool.isRunning(caller);
  }

  void add(Runnable result, Delivery delivery, long caller) {
    if (delivery == Delivery.DIRECT) {
      result.run();
      return;
    }
    synchronized (this) {
      (delivery == Delivery.ORDERED ? ordered : isAwaited(caller) ? urgent : pooled).add(result);
    }
  }

  synchronized void deliver() {
    pool.urgent().drain(urgent);
    pooledLane.drain(pooled);
    orderedLane.drain(ordered);
  }
}
