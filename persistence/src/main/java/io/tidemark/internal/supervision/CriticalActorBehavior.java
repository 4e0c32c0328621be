package io.tidemark.internal.supervision;

import akka.actor.typed.Behavior;
import akka.actor.typed.ExtensibleBehavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.Signal;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.internal.BehaviorImpl;
import akka.actor.typed.javadsl.Behaviors;

/**
 * Wraps the behavior of an actor that the node cannot work without. If the actor throws or is
 * stopped from outside, the wrapper tells the {@link FatalFailureMonitor}, so that the node shuts
 * down. An actor that stops itself is not reported.
 *
 * <p>This is not a {@code BehaviorInterceptor}, because Akka would allocate a new wrapper for each
 * message.
 */
final class CriticalActorBehavior<T> extends ExtensibleBehavior<T> {
  private final FatalFailureMonitor fatalFailures;
  private final String name;
  private Behavior<T> current = Behaviors.empty();
  private boolean isStopExplained;

  private CriticalActorBehavior(TypedActorContext<T> context) {
    this.fatalFailures = FatalFailureMonitor.get(context.asJava().getSystem());
    this.name = FatalFailureMonitor.nameOf(context.asJava().getSelf().path());
  }

  static <T> Behavior<T> of(Behavior<T> actor) {
    return Behaviors.setup(context -> new CriticalActorBehavior<>(context).start(context, actor));
  }

  private Behavior<T> start(TypedActorContext<T> context, Behavior<T> actor) {
    try {
      Behavior<T> started = become(context, Behavior.start(actor, context));
      return Behavior.isAlive(started) ? this : started;
    } catch (Throwable e) {
      failed(e);
      throw e;
    }
  }

  @Override
  public Behavior<T> receive(TypedActorContext<T> context, T message) {
    try {
      return become(context, Behavior.interpretMessage(current, context, message));
    } catch (Throwable e) {
      failed(e);
      throw e;
    }
  }

  @Override
  public Behavior<T> receiveSignal(TypedActorContext<T> context, Signal signal) {
    if (signal instanceof PostStop && !isStopExplained) {
      fatalFailures.stopped(name);
    }
    try {
      return become(context, Behavior.interpretSignal(current, context, signal));
    } catch (Throwable e) {
      failed(e);
      throw e;
    }
  }

  private Behavior<T> become(TypedActorContext<T> context, Behavior<T> result) {
    Behavior<T> next = Behavior.canonicalize(result, current, context);
    if (Behavior.isAlive(next)) {
      current = next;
      return Behavior.isUnhandled(result) ? result : Behaviors.same();
    }
    isStopExplained = true;
    if ((Object) next instanceof BehaviorImpl.FailedBehavior afterRestarts) {
      failed(afterRestarts.cause());
    }
    return next;
  }

  private void failed(Throwable cause) {
    isStopExplained = true;
    fatalFailures.failed(name, cause);
  }
}
