package io.tidemark.machine.internal;

import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.machine.internal.core.timers.ExternalCallAttempts;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Runs the functions of one type's calls on the application's threads. */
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
