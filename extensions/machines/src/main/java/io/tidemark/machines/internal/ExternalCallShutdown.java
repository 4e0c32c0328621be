package io.tidemark.machines.internal;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.machines.internal.core.timers.ExternalCallAttempts;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Lets a state machine type's running external calls finish before a node shuts down gracefully, so
 * that the next leader does not repeat them (E17).
 *
 * <p>It runs in the {@code service-requests-done} phase of Akka's coordinated shutdown, when the
 * node still leads its partitions, and the clients and actors that the application uses to perform
 * the calls still work. That phase's timeout bounds the wait.
 */
public record ExternalCallShutdown(
    ActorSystem<?> system, String typeName, ExternalCallAttempts attempts) {
  private static final String PHASE = CoordinatedShutdown.PhaseServiceRequestsDone();
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  /** Adds the task that waits for external calls to Akka's coordinated shutdown. */
  public void register() {
    CoordinatedShutdown.get(system).addTask(PHASE, "tidemark-external-calls", this::drain);
  }

  /**
   * Stops starting external calls, and completes when the running ones have finished or the
   * shutdown phase is about to time out.
   */
  private CompletionStage<Done> drain() {
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    // A node that was downed or has failed usually cannot commit any outcome, and should restart
    // soon.
    boolean isDowned =
        shutdown
            .getShutdownReason()
            .equals(Optional.of(CoordinatedShutdown.clusterDowningReason()));
    long waitNanos =
        isDowned || FatalFailureMonitor.get(system).hasFailed()
            ? 0
            : shutdown.timeout(PHASE).toNanos() - 5 * POLL_INTERVAL.toNanos();
    CompletableFuture<Done> drained = new CompletableFuture<>();
    pollUntilDrained(System.nanoTime() + waitNanos, drained);
    return drained;
  }

  /**
   * Checks periodically for unfinished calls, and completes {@code drained} when none remain or the
   * deadline has passed.
   */
  private void pollUntilDrained(long deadlineNanos, CompletableFuture<Done> drained) {
    long unfinished = attempts.drain();
    if (unfinished > 0 && System.nanoTime() - deadlineNanos < 0) {
      system
          .scheduler()
          .scheduleOnce(
              POLL_INTERVAL,
              () -> pollUntilDrained(deadlineNanos, drained),
              system.executionContext());
      return;
    }
    if (unfinished > 0) {
      EscapingLogger.of(ExternalCallShutdown.class)
          .warn(
              "This node shuts down with {} unfinished external calls of type '{}', which the next leader will repeat. To let a graceful shutdown wait longer, raise akka.coordinated-shutdown.phases.{}.timeout.",
              unfinished,
              typeName,
              PHASE);
    }
    drained.complete(Done.done());
  }
}
