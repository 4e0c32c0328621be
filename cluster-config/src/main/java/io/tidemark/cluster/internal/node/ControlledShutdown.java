package io.tidemark.cluster.internal.node;

import akka.Done;
import akka.actor.Cancellable;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.AskPattern;
import io.tidemark.internal.broker.actor.BrokerActor;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's orderly end: it hands its leaderships over, if a controller can do that. Ends well
 * within the time of a shutdown phase.
 */
final class ControlledShutdown {
  private static final Logger LOG = LoggerFactory.getLogger(ControlledShutdown.class);
  private static final Duration LOOK = Duration.ofMillis(50);

  /** How a departure ended. */
  private enum End {
    HANDED_OVER,
    LAST,
    UNANSWERED
  }

  private final ActorSystem<?> system;
  private final ActorRef<NodeActor.Command> node;
  private final int brokerId;

  /**
   * A second less than Akka gives the whole phase of the shutdown. Only a second for a node that
   * was downed or has failed: it usually gets no answer, and it should restart soon.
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
    this.timeout =
        Duration.ofMillis(
            downed || FatalFailureMonitor.get(system).hasFailed() ? 1_000 : phaseMillis - 1_000);
  }

  /**
   * @param isLast whether too few nodes are left for a controller: then there is nobody to hand
   *     over to
   */
  CompletionStage<Done> run(BooleanSupplier isLast) {
    long since = System.nanoTime();
    CompletableFuture<End> end = new CompletableFuture<>();
    AskPattern.<NodeActor.Command, BrokerActor.Left>ask(
            node, NodeActor.Leave::new, timeout, system.scheduler())
        .whenComplete(
            (left, failure) -> end.complete(failure == null ? End.HANDED_OVER : End.UNANSWERED));
    Cancellable looking =
        system
            .scheduler()
            .scheduleAtFixedRate(
                Duration.ZERO,
                LOOK,
                () -> {
                  if (isLast.getAsBoolean()) {
                    end.complete(End.LAST);
                  }
                },
                system.executionContext());
    return end.thenApply(
        how -> {
          looking.cancel();
          boolean waited = System.nanoTime() - since >= timeout.toNanos();
          if (how == End.LAST) {
            LOG.info("Node {} stops; most voters have already stopped", brokerId);
          } else if (how == End.UNANSWERED && waited) {
            LOG.warn(
                "Node {} stops without handing over its partitions: no controller answered within"
                    + " {} s. The others take over when they notice",
                brokerId,
                timeout.toSeconds());
          } else if (how == End.UNANSWERED) {
            // As the actor system does that is terminated without order.
            LOG.info("Node {} has ended without handing over its partitions", brokerId);
          }
          return Done.getInstance();
        });
  }
}
