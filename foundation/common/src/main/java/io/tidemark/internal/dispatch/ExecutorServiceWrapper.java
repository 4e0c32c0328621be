package io.tidemark.internal.dispatch;

import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * An executor service that changes how tasks reach a thread pool, and leaves the shutdown to that
 * pool. Every task passes through the subclass's {@link #execute}, however it was submitted.
 */
public abstract class ExecutorServiceWrapper extends AbstractExecutorService {
  protected final ExecutorService pool;

  protected ExecutorServiceWrapper(ExecutorService pool) {
    this.pool = pool;
  }

  @Override
  public void shutdown() {
    pool.shutdown();
  }

  @Override
  public List<Runnable> shutdownNow() {
    return pool.shutdownNow();
  }

  @Override
  public boolean isShutdown() {
    return pool.isShutdown();
  }

  @Override
  public boolean isTerminated() {
    return pool.isTerminated();
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
    return pool.awaitTermination(timeout, unit);
  }
}
