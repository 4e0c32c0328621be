package io.tidemark.internal.dispatch;

import akka.actor.ClassicActorSystemProvider;
import akka.dispatch.Dispatcher;
import akka.dispatch.DispatcherPrerequisites;
import akka.dispatch.MessageDispatcher;
import akka.dispatch.MessageDispatcherConfigurator;
import com.typesafe.config.Config;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import scala.concurrent.duration.Duration;

/**
 * The Akka dispatcher {@code tidemark.application-dispatcher}, for actors that run application code
 * such as command handlers and serializers. That code may block, so it runs in an {@link
 * ElasticThreadPool}, where it cannot delay replication or heartbeats. This class creates the actor
 * system's pool and gives other components access to it.
 */
public final class ApplicationDispatcher extends MessageDispatcherConfigurator {
  public static final String ID = "tidemark.application-dispatcher";

  private static final int MAX_PARALLELISM = 16;

  private final ElasticThreadPool pool;
  private final MessageDispatcher dispatcher;

  /**
   * Creates the thread pool and the dispatcher that uses it. Akka calls this constructor by
   * reflection.
   */
  public ApplicationDispatcher(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    Thread templateThread = prerequisites.threadFactory().newThread(() -> {});
    pool =
        new ElasticThreadPool(
            Math.max(2, Math.min(MAX_PARALLELISM, Runtime.getRuntime().availableProcessors())),
            thread -> {
              thread.setName(prerequisites.settings().name() + "-" + ID + "-" + thread.getName());
              thread.setContextClassLoader(templateThread.getContextClassLoader());
              thread.setUncaughtExceptionHandler(templateThread.getUncaughtExceptionHandler());
            });
    LaneExecutorService actorExecutor = new LaneExecutorService(pool.newActorLane());
    dispatcher =
        new Dispatcher(
            this,
            ID,
            config.getInt("throughput"),
            Duration.Zero(),
            (id, threads) -> () -> actorExecutor,
            Duration.fromNanos(config.getDuration("shutdown-timeout").toNanos()));
  }

  /** Returns the actor system's thread pool for application code that may block. */
  public static ElasticThreadPool pool(ClassicActorSystemProvider system) {
    MessageDispatcher dispatcher = system.classicSystem().dispatchers().lookup(ID);
    return ((ApplicationDispatcher) dispatcher.configurator()).pool;
  }

  @Override
  public MessageDispatcher dispatcher() {
    return dispatcher;
  }

  /**
   * Adapts the actors' queue to the executor service that a dispatcher needs. It ignores a
   * shutdown, because the failures of pending requests must still be delivered after the last actor
   * has stopped.
   */
  private static final class LaneExecutorService extends AbstractExecutorService {
    private final Executor lane;

    LaneExecutorService(Executor lane) {
      this.lane = lane;
    }

    @Override
    public void execute(Runnable task) {
      lane.execute(task);
    }

    @Override
    public void shutdown() {}

    @Override
    public List<Runnable> shutdownNow() {
      return List.of();
    }

    @Override
    public boolean isShutdown() {
      return false;
    }

    @Override
    public boolean isTerminated() {
      return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return false;
    }
  }
}
