package io.tidemark.machine.internal;

import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.machine.internal.core.timers.ExternalCallAttempts;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Supplies {@link ExternalCallAttempts} with a real clock, lock and thread pool, which a simulation
 * replaces. The functions of external calls (side effects such as HTTP requests) may block, so they
 * run on this pool instead of a partition's thread.
 */
public final class ExternalCallExecutor implements ExternalCallAttempts.Port {
  private final ElasticThreadPool pool;

  public ExternalCallExecutor(ElasticThreadPool pool) {
    this.pool = pool;
  }

  @Override
  public long now() {
    return System.nanoTime();
  }

  @Override
  public Consumer<Runnable> newExecutor() {
    return pool.newCallLane()::execute;
  }

  @Override
  public synchronized <T> T locked(Supplier<T> step) {
    return step.get();
  }
}
