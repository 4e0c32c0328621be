package io.tidemark.internal.supervision;

import akka.actor.typed.BackoffSupervisorStrategy;
import akka.actor.typed.Behavior;
import akka.actor.typed.SupervisorStrategy;
import akka.actor.typed.javadsl.Behaviors;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import scala.reflect.ClassTag;

/**
 * Determines what happens when one of Tidemark's actors throws: it restarts, its owner handles the
 * failure, or the whole node shuts down. By default, Akka Typed would just stop the actor, leaving
 * a node that stays in the cluster but no longer does its work. Every actor is therefore started
 * through {@link #supervise}, which {@code SourcesTest} enforces.
 */
public enum ActorFailurePolicy {
  /** The node shuts down. For an actor whose state can only be rebuilt by restarting the node. */
  FAIL_NODE,

  /**
   * The actor restarts with backoff. The node shuts down if {@link #MAX_RESTARTS} restarts in a row
   * do not help.
   */
  RESTART,

  /**
   * The actor restarts with backoff, without a limit. Use this for monitoring, and for an actor
   * that serves only one partition of an application's state, where one bad record could otherwise
   * shut down every node that processes it.
   */
  KEEP_RESTARTING,

  /** The actor stops. Its owner then starts another one, or fails the pending requests. */
  OWNER_DECIDES;

  /** With the backoff below, this many restarts take about half a minute. */
  static final int MAX_RESTARTS = 10;

  /**
   * How long an actor must run without failing before its restarts are forgotten, so that rare
   * failures do not add up. It exceeds the longest backoff.
   */
  private static final Duration RESET_BACKOFF_AFTER = Duration.ofSeconds(15);

  private static final BackoffSupervisorStrategy BACKOFF =
      SupervisorStrategy.restartWithBackoff(Duration.ofMillis(50), Duration.ofSeconds(10), 0.1)
          .withResetBackoffAfter(RESET_BACKOFF_AFTER);

  /**
   * Wraps a behavior in this policy. The actor may stop itself, but any other stop is permanent,
   * and so shuts the node down unless the policy is {@code OWNER_DECIDES}.
   */
  public <T> Behavior<T> supervise(Behavior<T> behavior) {
    return switch (this) {
      case FAIL_NODE -> CriticalActorBehavior.of(behavior);
      case RESTART ->
          CriticalActorBehavior.of(withRestarts(behavior, BACKOFF.withMaxRestarts(MAX_RESTARTS)));
      case KEEP_RESTARTING -> CriticalActorBehavior.of(withRestarts(behavior, BACKOFF));
      case OWNER_DECIDES -> behavior;
    };
  }

  /**
   * Wraps a behavior in a restarting supervisor, and lists each restart in {@link
   * BackgroundFailures}.
   */
  private static <T> Behavior<T> withRestarts(Behavior<T> behavior, SupervisorStrategy strategy) {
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
                    return new FailureEscapingBehavior<T>().start(context, behavior);
                  });
          // Behaviors.supervise(…).onFailure does the same, but its return type differs by version.
          return akka.actor.typed.internal.Supervisor.apply(
              reported, strategy, ClassTag.<Throwable>apply(Throwable.class));
        });
  }
}
