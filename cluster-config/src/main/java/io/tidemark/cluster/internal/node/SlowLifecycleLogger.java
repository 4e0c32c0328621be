package io.tidemark.cluster.internal.node;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.retry.Backoff;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Logs what a node waits for, when its start or its stop takes more than 10 seconds. It has its own
 * thread, because Akka's may be the ones that hang.
 */
final class SlowLifecycleLogger {
  private static final Logger LOG = EscapingLogger.of(SlowLifecycleLogger.class);
  private static final long LONGEST_SILENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final Map<String, String> PHASES =
      Map.of(
          CoordinatedShutdown.PhaseBeforeServiceUnbind(),
          "the application's shutdown tasks",
          CoordinatedShutdown.PhaseBeforeClusterShutdown(),
          "the controller to move its leaderships",
          CoordinatedShutdown.PhaseClusterShardingShutdownRegion(),
          "its shards to stop",
          CoordinatedShutdown.PhaseClusterLeave(),
          "the Akka cluster to let it leave",
          CoordinatedShutdown.PhaseActorSystemTerminate(),
          "its actors to stop and its files to close");

  private final FatalFailureMonitor failureMonitor;
  private final int brokerId;
  private final Duration initialDelay;
  private final CountDownLatch terminated = new CountDownLatch(1);
  private final AtomicBoolean isStopping = new AtomicBoolean();
  private volatile Supplier<String> start =
      () -> "its classes to load, and its storage and ports to open";
  private volatile String stop;

  /**
   * @param initialDelay how long a start or stop may take before it is logged
   */
  SlowLifecycleLogger(ActorSystem<?> system, int brokerId, Duration initialDelay) {
    this.failureMonitor = FatalFailureMonitor.get(system);
    this.brokerId = brokerId;
    this.initialDelay = initialDelay;
    ForeignStages.detachInline(system.getWhenTerminated()).thenRun(terminated::countDown);
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    PHASES.forEach((phase, what) -> shutdown.addTask(phase, "tidemark-log", () -> stopping(what)));
    follow("starting", () -> isStopping.get() ? null : start.get());
  }

  /**
   * @param what describes what the start is waiting for, or returns null once it is complete
   */
  void startWaitsFor(Supplier<String> what) {
    start = what;
  }

  private CompletableFuture<Done> stopping(String what) {
    stop = what;
    if (!isStopping.getAndSet(true)) {
      follow("stopping", () -> stop);
    }
    return CompletableFuture.completedFuture(Done.getInstance());
  }

  private void follow(String activity, Supplier<String> awaited) {
    failureMonitor.start("tidemark-" + activity, () -> logUntilDone(activity, awaited));
  }

  private void logUntilDone(String activity, Supplier<String> awaited) {
    long since = System.nanoTime();
    Backoff silence = new Backoff(initialDelay.toNanos(), LONGEST_SILENCE_NANOS);
    try {
      while (!terminated.await(silence.next(), TimeUnit.NANOSECONDS)) {
        String what = awaited.get();
        if (what == null) {
          return;
        }
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - since);
        LOG.info(
            "Node {} is still {} after {} s: it waits for {}", brokerId, activity, seconds, what);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
