package io.tidemark.internal.dispatch;

import akka.dispatch.DispatcherPrerequisites;
import akka.dispatch.ExecutorServiceConfigurator;
import akka.dispatch.ExecutorServiceFactory;
import akka.dispatch.ForkJoinExecutorConfigurator;
import com.typesafe.config.Config;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;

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

  private static final class Service extends ExecutorServiceWrapper {

    /** Hands a task to the pool. It is kept in a field to avoid an allocation per message. */
    private final Executor poolExecutor = this::executeInPool;

    Service(ExecutorService pool) {
      super(pool);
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
  }
}
