package io.tidemark.internal.supervision;

import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.Signal;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.internal.BehaviorImpl;
import akka.actor.typed.javadsl.Behaviors;

/**
 * Wraps the behavior of an actor that the node cannot work without. If the actor throws or is
 * stopped from outside, the wrapper tells the {@link FatalFailureMonitor}, so that the node shuts
 * down. An actor that stops itself is not reported.
 */
final class CriticalActorBehavior<T> extends FailureEscapingBehavior<T> {
  private final FatalFailureMonitor failureMonitor;
  private final String name;

  private boolean isStopExplained;

  private CriticalActorBehavior(TypedActorContext<T> context) {
    this.failureMonitor = FatalFailureMonitor.get(context.asJava().getSystem());
    this.name = FatalFailureMonitor.nameOf(context.asJava().getSelf().path());
  }

  static <T> Behavior<T> of(Behavior<T> behavior) {
    return Behaviors.setup(
        context -> new CriticalActorBehavior<>(context).start(context, behavior));
  }

  @Override
  public Behavior<T> receiveSignal(TypedActorContext<T> context, Signal signal) {
    if (signal instanceof PostStop && !isStopExplained) {
      failureMonitor.reportUnexpectedStop(name);
    }
    return super.receiveSignal(context, signal);
  }

  @Override
  void onStop(Behavior<T> finalBehavior) {
    isStopExplained = true;
    if ((Object) finalBehavior instanceof BehaviorImpl.FailedBehavior afterRestarts) {
      onFailure(afterRestarts.cause());
    }
  }

  @Override
  void onFailure(Throwable cause) {
    isStopExplained = true;
    failureMonitor.reportFailure(name, cause);
  }
}
