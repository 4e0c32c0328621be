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
  private final FatalFailureMonitor fatalFailures;
  private final String name;

  private boolean isStopExplained;

  private CriticalActorBehavior(TypedActorContext<T> context) {
    this.fatalFailures = FatalFailureMonitor.get(context.asJava().getSystem());
    this.name = FatalFailureMonitor.nameOf(context.asJava().getSelf().path());
  }

  static <T> Behavior<T> of(Behavior<T> actor) {
    return Behaviors.setup(context -> new CriticalActorBehavior<>(context).start(context, actor));
  }

  @Override
  public Behavior<T> receiveSignal(TypedActorContext<T> context, Signal signal) {
    if (signal instanceof PostStop && !isStopExplained) {
      fatalFailures.stopped(name);
    }
    return super.receiveSignal(context, signal);
  }

  @Override
  void stopped(Behavior<T> last) {
    isStopExplained = true;
    if ((Object) last instanceof BehaviorImpl.FailedBehavior afterRestarts) {
      failed(afterRestarts.cause());
    }
  }

  @Override
  void failed(Throwable cause) {
    isStopExplained = true;
    fatalFailures.failed(name, cause);
  }
}
