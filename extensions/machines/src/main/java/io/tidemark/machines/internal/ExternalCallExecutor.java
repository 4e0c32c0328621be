package io.tidemark.machines.internal;

import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.machines.internal.core.timers.ExternalCallAttempts;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Provides the threads, clock and lock with which a node runs its state machines' external calls
 * (side effects such as HTTP requests). The application's functions may block, so they run on a
 * thread pool instead of a partition's thread. {@link ExternalCallAttempts} decides when they run,
 * and is separate so that the simulator can use it without real threads.
 */
public final class ExternalCallExecutor implements ExternalCallAttempts.Environment {
  private final ElasticThreadPool pool;

  public ExternalCallExecutor(ElasticThreadPool pool) {
    this.pool = pool;
  }

  @Override
  public long nowNanos() {
    return System.nanoTime();
  }

  @Override
  public Consumer<Runnable> newExecutor() {
    return pool.newExternalCallLane()::execute;
  }

  @Override
  public synchronized <T> T withLock(Supplier<T> step) {
    return step.get();
  }
}
