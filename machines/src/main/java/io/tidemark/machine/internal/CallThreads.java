package io.tidemark.machine.internal;

import io.tidemark.dispatch.ElasticPool;
import io.tidemark.machine.core.CallAttempts;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Runs the functions of one type's calls on the application's threads. */
public final class CallThreads implements CallAttempts.Port {
  private final ElasticPool pool;

  public CallThreads(ElasticPool pool) {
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
