package io.tidemark.cluster.internal.node;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.logging.NodeLoggerNames;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Logs when a starting node has become ready, and what a node waits for when its start or its stop
 * takes more than 10 seconds. It has its own thread, because Akka's may be the ones that hang.
 */
final class LifecycleLogger {
  private static final Logger LOG = EscapingLogger.of(LifecycleLogger.class);
  private static final Logger BROKER_LOG = EscapingLogger.of(NodeLoggerNames.BROKER);
  private static final long POLL_INTERVAL_MS = 250;
  private static final long MAX_LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** What the node waits for in each phase of Akka's coordinated shutdown. */
  private static final Map<String, String> WAIT_REASON_BY_PHASE =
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
  private volatile Supplier<@Nullable String> startupWaitReason =
      () -> "its classes to load, and its storage and ports to open";

  /** What the current phase of the shutdown waits for, or null before the shutdown. */
  private volatile @Nullable String shutdownWaitReason;

  /**
   * Starts watching the node's startup, and registers the tasks that watch its shutdown.
   *
   * @param initialDelay how long a start or stop may take before it is logged
   */
  LifecycleLogger(ActorSystem<?> system, int brokerId, Duration initialDelay) {
    this.failureMonitor = FatalFailureMonitor.get(system);
    this.brokerId = brokerId;
    this.initialDelay = initialDelay;
    ForeignStages.detachInline(system.getWhenTerminated()).thenRun(terminated::countDown);
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    WAIT_REASON_BY_PHASE.forEach(
        (phase, reason) ->
            shutdown.addTask(phase, "tidemark-log", () -> enterShutdownPhase(reason)));
    failureMonitor.startThread("tidemark-starting", this::logStart);
  }

  /**
   * Sets the source of the reason that is logged while the start is slow.
   *
   * @param reason describes what the start is waiting for, or returns null if the node is ready
   */
  void setStartupWaitReason(Supplier<@Nullable String> reason) {
    startupWaitReason = reason;
  }

  /** Records what the shutdown now waits for, and starts the logging thread in the first phase. */
  private CompletableFuture<Done> enterShutdownPhase(String reason) {
    shutdownWaitReason = reason;
    if (!isStopping.getAndSet(true)) {
      failureMonitor.startThread(
          "tidemark-stopping", () -> logUntilDone("stopping", () -> shutdownWaitReason));
    }
    return CompletableFuture.completedFuture(Done.getInstance());
  }

  private void logStart() {
    boolean isDone =
        logUntilDone("starting", () -> isStopping.get() ? null : startupWaitReason.get());
    if (isDone && !isStopping.get()) {
      BROKER_LOG.info("Node {} ready: it is in service and has caught up", brokerId);
    }
  }

  /**
   * Logs the supplier's reason at growing intervals. Returns true as soon as the supplier returns
   * null, and false if the actor system terminates first.
   */
  private boolean logUntilDone(String activity, Supplier<@Nullable String> waitReason) {
    long startedAtNanos = System.nanoTime();
    Backoff logInterval = new Backoff(initialDelay.toNanos(), MAX_LOG_INTERVAL_NANOS);
    long nextLogAfterNanos = logInterval.nextDelay();
    try {
      while (!terminated.await(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
        String reason = waitReason.get();
        if (reason == null) {
          return true;
        }
        long elapsedNanos = System.nanoTime() - startedAtNanos;
        if (elapsedNanos >= nextLogAfterNanos) {
          nextLogAfterNanos = elapsedNanos + logInterval.nextDelay();
          long seconds = TimeUnit.NANOSECONDS.toSeconds(elapsedNanos);
          LOG.info(
              "Node {} is still {} after {} s: it waits for {}",
              brokerId,
              activity,
              seconds,
              reason);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }
}
