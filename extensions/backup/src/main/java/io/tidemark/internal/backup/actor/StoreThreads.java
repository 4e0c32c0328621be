package io.tidemark.internal.backup.actor;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Creates the thread pools on which a node waits for an object store. Idle threads end, and all are
 * daemons, so a hanging store does not keep the JVM alive.
 */
final class StoreThreads {
  private StoreThreads() {}

  /**
   * Creates a pool that queues work while all its threads are busy, and rejects any beyond that.
   */
  static ThreadPoolExecutor queueing(String name, int threads, int queueCapacity) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(queueCapacity),
            daemons(name));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /**
   * Creates a pool that starts a thread only if none is idle. If all are busy or the pool is shut
   * down, the caller runs the work itself.
   */
  static ThreadPoolExecutor helping(String name, int maxThreads) {
    return new ThreadPoolExecutor(
        0,
        maxThreads,
        1,
        TimeUnit.MINUTES,
        new SynchronousQueue<>(),
        daemons(name),
        (work, _) -> work.run());
  }

  private static ThreadFactory daemons(String name) {
    return work -> {
      Thread thread = new Thread(work, name);
      thread.setDaemon(true);
      return thread;
    };
  }
}
