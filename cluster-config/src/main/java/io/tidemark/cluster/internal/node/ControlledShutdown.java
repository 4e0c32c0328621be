package io.tidemark.cluster.internal.node;

import akka.Done;
import akka.actor.Cancellable;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.AskPattern;
import io.tidemark.internal.broker.actor.BrokerActor;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;

/**
 * Asks the controller to move a stopping node's partition leaderships to other nodes, so that
 * clients need not wait for failure detection.
 *
 * <p>It runs in the phase {@code before-cluster-shutdown} of Akka's coordinated shutdown. It stops
 * waiting shortly before that phase times out, or as soon as too few voters remain to elect a
 * controller.
 */
final class ControlledShutdown {
  private static final Logger LOG = EscapingLogger.of(ControlledShutdown.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** How the wait for the handover ended. */
  private enum Outcome {
    HANDED_OVER,
    QUORUM_LOST,
    NO_RESPONSE
  }

  private final ActorSystem<?> system;
  private final ActorRef<NodeActor.Command> node;
  private final int brokerId;
  private final long startedAtNanos = System.nanoTime();

  /**
   * How long to wait for the handover, counted from the beginning of the phase: one second less
   * than the timeout of Akka's shutdown phase. A node that was downed or has failed waits only one
   * second, because it usually gets no response and should restart soon.
   */
  private final Duration timeout;

  ControlledShutdown(ActorSystem<?> system, ActorRef<NodeActor.Command> node, int brokerId) {
    this.system = system;
    this.node = node;
    this.brokerId = brokerId;
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    boolean downed =
        shutdown
            .getShutdownReason()
            .filter(CoordinatedShutdown.clusterDowningReason()::equals)
            .isPresent();
    long phaseMillis =
        shutdown.timeout(CoordinatedShutdown.PhaseBeforeClusterShutdown()).toMillis();
    boolean shouldRestartSoon = downed || FatalFailureMonitor.get(system).hasFailed();
    this.timeout =
        shouldRestartSoon ? Duration.ofSeconds(1) : Duration.ofMillis(phaseMillis).minusSeconds(1);
  }

  /**
   * Requests the handover of this node's leaderships. The stage completes normally when the
   * handover has finished, has timed out or has become impossible.
   *
   * @param isQuorumLost returns whether too few voters remain to elect a controller that could move
   *     the leaderships
   */
  CompletionStage<Done> run(BooleanSupplier isQuorumLost) {
    // Stopping the entities may already have used a part of the phase.
    Duration remaining =
        Collections.max(
            List.of(timeout.minusNanos(System.nanoTime() - startedAtNanos), POLL_INTERVAL));
    CompletableFuture<Outcome> result = new CompletableFuture<>();
    ForeignStages.detachInline(
            AskPattern.<NodeActor.Command, BrokerActor.Left>ask(
                node, NodeActor.Leave::new, remaining, system.scheduler()))
        .whenComplete(
            (left, failure) ->
                result.complete(failure == null ? Outcome.HANDED_OVER : Outcome.NO_RESPONSE));
    Cancellable polling =
        system
            .scheduler()
            .scheduleAtFixedRate(
                Duration.ZERO,
                POLL_INTERVAL,
                () -> {
                  if (isQuorumLost.getAsBoolean()) {
                    result.complete(Outcome.QUORUM_LOST);
                  }
                },
                system.executionContext());
    return result.thenApply(
        outcome -> {
          polling.cancel();
          boolean hasTimedOut = System.nanoTime() - startedAtNanos >= timeout.toNanos();
          if (outcome == Outcome.QUORUM_LOST) {
            LOG.info("Node {} stops; most voters have already stopped", brokerId);
          } else if (outcome == Outcome.NO_RESPONSE && hasTimedOut) {
            LOG.warn(
                "Node {} stops without handing over its partitions: no controller answered within"
                    + " {} s. The others take over when they notice",
                brokerId,
                timeout.toSeconds());
          } else if (outcome == Outcome.NO_RESPONSE) {
            // The request failed before its timeout, as when the actor system is terminated
            // abruptly.
            LOG.info("Node {} has shut down without handing over its partitions", brokerId);
          }
          return Done.getInstance();
        });
  }
}
