package io.tidemark.failover.internal;

import akka.dispatch.DispatcherPrerequisites;
import akka.dispatch.ExecutorServiceConfigurator;
import akka.dispatch.ExecutorServiceFactory;
import akka.dispatch.ThreadPoolExecutorConfigurator;
import com.typesafe.config.Config;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs entities on threads with 16 MiB stacks. It is the executor of {@code
 * tidemark.entity-dispatcher}.
 *
 * <p>An event-sourced entity stashes commands while it waits for a write, and Akka then unstashes
 * them recursively (akka#29933). With the default stack size, a few hundred commands behind one
 * slow write cause a {@code StackOverflowError}, on which Akka exits the JVM.
 */
public final class DeepStackExecutor extends ExecutorServiceConfigurator {
  /**
   * The size of each thread's stack. Only the part of a stack that is actually used occupies
   * physical memory.
   */
  private static final long STACK_BYTES = 16 << 20;

  private static final class EntityThread extends Thread {
    EntityThread(ThreadGroup group, Runnable task, String name) {
      super(group, task, name, STACK_BYTES);
    }
  }

  private final ThreadPoolExecutorConfigurator poolConfigurator;

  /**
   * Creates the executor from the dispatcher's configuration. Akka calls this constructor through
   * reflection.
   */
  public DeepStackExecutor(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    poolConfigurator =
        new ThreadPoolExecutorConfigurator(config.getConfig("thread-pool-executor"), prerequisites);
  }

  /**
   * Returns whether the current thread belongs to this executor, and thus runs an entity or
   * something that an entity has started.
   */
  static boolean ownsCurrentThread() {
    return Thread.currentThread() instanceof EntityThread;
  }

  /** Returns whether the dispatcher with that ID uses this executor. */
  static boolean isUsedBy(Config config, String dispatcherId) {
    String executorPath = dispatcherId + ".executor";
    return !dispatcherId.isEmpty()
        && config.hasPath(executorPath)
        && config.getString(executorPath).equals(DeepStackExecutor.class.getName());
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(
      String id, ThreadFactory threadFactory) {
    AtomicLong threadCount = new AtomicLong();
    return poolConfigurator.createExecutorServiceFactory(
        id,
        task -> {
          // Copy everything except the stack size from a thread that Akka has configured.
          Thread template = threadFactory.newThread(task);
          Thread thread =
              new EntityThread(
                  template.getThreadGroup(),
                  task,
                  template.getName() + "-entities-" + threadCount.incrementAndGet());
          thread.setDaemon(template.isDaemon());
          thread.setContextClassLoader(template.getContextClassLoader());
          thread.setUncaughtExceptionHandler(template.getUncaughtExceptionHandler());
          return thread;
        });
  }
}
