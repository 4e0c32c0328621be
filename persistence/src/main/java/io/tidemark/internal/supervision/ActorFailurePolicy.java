package io.tidemark.internal.supervision;

import akka.actor.typed.BackoffSupervisorStrategy;
import akka.actor.typed.Behavior;
import akka.actor.typed.SupervisorStrategy;
import akka.actor.typed.javadsl.Behaviors;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import scala.reflect.ClassTag;

/**
 * What follows when an actor fails. Akka would just stop it, and leave a node that is alive and
 * useless. So each actor starts through {@link #supervise}; {@code SourcesTest} checks that.
 */
public enum ActorFailurePolicy {
  /** For an actor whose state only a new node can rebuild. */
  FAIL_NODE,

  /** It restarts with back-off. The node fails if {@link #MAX_RESTARTS} in a row do not help. */
  RESTART,

  /**
   * It restarts with back-off, without a limit. For an actor that serves only one partition of an
   * application's state, or monitoring. The same input would otherwise end all nodes.
   */
  KEEP_RESTARTING,

  /** It stops. Its owner notices that, and starts another one or fails the waiting calls. */
  OWNER_DECIDES;

  /** They take about half a minute. */
  static final int MAX_RESTARTS = 10;

  /** Longer than the longest back-off, so that rare failures do not add up. */
  private static final Duration HEALTHY = Duration.ofSeconds(15);

  private static final BackoffSupervisorStrategy BACK_OFF =
      SupervisorStrategy.restartWithBackoff(Duration.ofMillis(50), Duration.ofSeconds(10), 0.1)
          .withResetBackoffAfter(HEALTHY);

  /**
   * Returns the behavior to spawn. An actor may stop itself. Any other stop cannot be undone, and
   * fails the node unless the owner decides.
   */
  public <T> Behavior<T> supervise(Behavior<T> actor) {
    return switch (this) {
      case FAIL_NODE -> CriticalActorBehavior.of(actor);
      case RESTART ->
          CriticalActorBehavior.of(restarting(actor, BACK_OFF.withMaxRestarts(MAX_RESTARTS)));
      case KEEP_RESTARTING -> CriticalActorBehavior.of(restarting(actor, BACK_OFF));
      case OWNER_DECIDES -> actor;
    };
  }

  private static <T> Behavior<T> restarting(Behavior<T> actor, SupervisorStrategy strategy) {
    return Behaviors.setup(
        spawned -> {
          AtomicBoolean hasStarted = new AtomicBoolean();
          Behavior<T> reported =
              Behaviors.setup(
                  context -> {
                    if (hasStarted.getAndSet(true)) {
                      BackgroundFailures.get(context.getSystem())
                          .reportBriefly(
                              "The " + FatalFailureMonitor.nameOf(context.getSelf().path()),
                              "it was restarted after an exception");
                    }
                    return actor;
                  });
          // Behaviors.supervise(…).onFailure does the same, but its return type differs by version.
          return akka.actor.typed.internal.Supervisor.apply(
              reported, strategy, ClassTag.<Throwable>apply(Throwable.class));
        });
  }
}
