package io.tidemark.entities.internal.failover;

import akka.dispatch.DispatcherPrerequisites;
import akka.dispatch.ExecutorServiceConfigurator;
import akka.dispatch.ExecutorServiceFactory;
import akka.dispatch.ThreadPoolExecutorConfigurator;
import com.typesafe.config.Config;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The executor of {@code tidemark.entities.dispatcher}: threads with large stacks. Akka handles the
 * commands that an event-sourced entity has stashed behind a write by recursion (akka#29933); with
 * usual stacks some hundred of them end in a StackOverflowError, which ends the JVM.
 */
public final class DeepStackExecutor extends ExecutorServiceConfigurator {
  /** Only what is used of it takes memory. */
  private static final long STACK_BYTES = 16 << 20;

  private static final class EntityThread extends Thread {
    EntityThread(ThreadGroup group, Runnable task, String name) {
      super(group, task, name, STACK_BYTES);
    }
  }

  private final ThreadPoolExecutorConfigurator pools;

  /** Made by Akka, of the dispatcher's settings. */
  public DeepStackExecutor(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    pools =
        new ThreadPoolExecutorConfigurator(config.getConfig("thread-pool-executor"), prerequisites);
  }

  /** Returns whether an entity, or something that it has started, makes this call. */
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
          // As Akka's own threads are, but for their stacks.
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
