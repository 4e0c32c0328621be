package io.tidemark.entities.internal.failover;

import akka.dispatch.DispatcherPrerequisites;
import akka.dispatch.ExecutorServiceConfigurator;
import akka.dispatch.ExecutorServiceFactory;
import akka.dispatch.ThreadPoolExecutorConfigurator;
import com.typesafe.config.Config;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs entities on threads with 16 MiB stacks. It is the executor of {@code
 * tidemark.entities.dispatcher}.
 *
 * <p>An event-sourced entity stashes commands while it waits for a write, and Akka then unstashes
 * them recursively (akka#29933). With the default stack size, a few hundred commands behind one
 * slow write cause a {@code StackOverflowError}, on which Akka exits the JVM.
 */
public final class DeepStackExecutor extends ExecutorServiceConfigurator {
  /** The size of each thread's stack. Only the part of a stack that is actually used occupies physical memory. */
  private static final long STACK_BYTES = 16 << 20;

  private static final class EntityThread extends Thread {
    EntityThread(ThreadGroup group, Runnable task, String name) {
      super(group, task, name, STACK_BYTES);
    }
  }

  private final ThreadPoolExecutorConfigurator pools;

  /** Creates the executor from the dispatcher's configuration. Akka calls this constructor through reflection. */
  public DeepStackExecutor(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    pools =
        new ThreadPoolExecutorConfigurator(config.getConfig("thread-pool-executor"), prerequisites);
  }

  /**
   * Returns whether the current thread belongs to this executor, and thus runs an entity or
   * something that an entity has started.
   */
  static boolean isCurrentThread() {
    return Thread.currentThread() instanceof EntityThread;
  }

  /** Returns whether the dispatcher with that ID uses this executor. */
  static boolean runs(Config config, String dispatcher) {
    String executor = dispatcher + ".executor";
    return !dispatcher.isEmpty()
        && config.hasPath(executor)
        && config.getString(executor).equals(DeepStackExecutor.class.getName());
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threads) {
    AtomicLong started = new AtomicLong();
    return pools.createExecutorServiceFactory(
        id,
        task -> {
          // Copy everything except the stack size from a thread that Akka has configured.
          Thread usual = threads.newThread(task);
          Thread thread =
              new EntityThread(
                  usual.getThreadGroup(),
                  task,
                  usual.getName() + "-entities-" + started.incrementAndGet());
          thread.setDaemon(usual.isDaemon());
          thread.setContextClassLoader(usual.getContextClassLoader());
          thread.setUncaughtExceptionHandler(usual.getUncaughtExceptionHandler());
          return thread;
        });
  }
}
