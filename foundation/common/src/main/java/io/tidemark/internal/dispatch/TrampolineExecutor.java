package io.tidemark.internal.dispatch;

import akka.dispatch.DispatcherPrerequisites;
import akka.dispatch.ExecutorServiceConfigurator;
import akka.dispatch.ExecutorServiceFactory;
import akka.dispatch.ForkJoinExecutorConfigurator;
import com.typesafe.config.Config;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * The executor of {@code tidemark.dispatcher}. It wraps Akka's fork-join pool so that, when one
 * actor sends a message to another, the receiver usually runs next on the sender's thread ({@link
 * Trampoline}). That saves the cost of waking another thread.
 *
 * <p>Use it only for actors that never block on one another. The task that completes a future may
 * be queued behind the task that waits for it, on the same thread.
 */
public final class TrampolineExecutor extends ExecutorServiceConfigurator {
  private final ForkJoinExecutorConfigurator forkJoinConfigurator;

  /**
   * Configures the underlying fork-join pool from the dispatcher's settings. Akka calls this
   * constructor by reflection.
   */
  public TrampolineExecutor(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    forkJoinConfigurator =
        new ForkJoinExecutorConfigurator(config.getConfig("fork-join-executor"), prerequisites);
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(
      String id, ThreadFactory threadFactory) {
    ExecutorServiceFactory factory =
        forkJoinConfigurator.createExecutorServiceFactory(id, threadFactory);
    return () -> new Service(factory.createExecutorService());
  }

  private static final class Service extends AbstractExecutorService {
    private final ExecutorService pool;

    /** Hands a task to the pool. It is kept in a field to avoid an allocation per message. */
    private final Executor poolExecutor = this::executeInPool;

    Service(ExecutorService pool) {
      this.pool = pool;
    }

    @Override
    public void execute(Runnable task) {
      if (!Trampoline.offer(task, poolExecutor)) {
        executeInPool(task);
      }
    }

    private void executeInPool(Runnable task) {
      pool.execute(() -> Trampoline.run(task));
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
}
