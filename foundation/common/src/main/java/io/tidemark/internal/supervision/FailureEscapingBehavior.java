package io.tidemark.internal.supervision;

import akka.actor.typed.Behavior;
import akka.actor.typed.ExtensibleBehavior;
import akka.actor.typed.Signal;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.internal.text.EscapedException;

/**
 * Wraps a behavior to escape line breaks and control characters in its exceptions, with which user
 * input could otherwise forge log lines. Akka's supervision logs the exception of a failed actor
 * with its own logger, which would print user input in the message as it is.
 *
 * <p>This is not a {@code BehaviorInterceptor}, because Akka would allocate a new wrapper for each
 * message.
 */
class FailureEscapingBehavior<T> extends ExtensibleBehavior<T> {
  private Behavior<T> current = Behaviors.empty();

  /**
   * Lets a subclass react to the wrapped behavior's exception, before it is escaped and passed to
   * Akka.
   */
  void onFailure(Throwable cause) {}

  /** Lets a subclass react when the wrapped behavior stops itself. */
  void onStop(Behavior<T> finalBehavior) {}

  /**
   * Starts the wrapped behavior. Returns this wrapper, or the stopped behavior if it stops at once.
   */
  final Behavior<T> start(TypedActorContext<T> context, Behavior<T> behavior) {
    try {
      Behavior<T> started = become(context, Behavior.start(behavior, context));
      return Behavior.isAlive(started) ? this : started;
    } catch (Throwable e) {
      reportAndEscape(e);
      throw e;
    }
  }

  @Override
  public final Behavior<T> receive(TypedActorContext<T> context, T message) {
    try {
      return become(context, Behavior.interpretMessage(current, context, message));
    } catch (Throwable e) {
      reportAndEscape(e);
      throw e;
    }
  }

  @Override
  public Behavior<T> receiveSignal(TypedActorContext<T> context, Signal signal) {
    try {
      return become(context, Behavior.interpretSignal(current, context, signal));
    } catch (Throwable e) {
      reportAndEscape(e);
      throw e;
    }
  }

  /**
   * Makes a handler's result the wrapped behavior, and returns the behavior to give to Akka. That
   * keeps this wrapper in place unless the actor stops.
   */
  private Behavior<T> become(TypedActorContext<T> context, Behavior<T> result) {
    Behavior<T> next = Behavior.canonicalize(result, current, context);
    if (Behavior.isAlive(next)) {
      current = next;
      return Behavior.isUnhandled(result) ? result : Behaviors.same();
    }
    onStop(next);
    return next;
  }

  /**
   * Reports an exception, and throws an escaped copy if its text is unsafe. Otherwise the caller
   * rethrows the original.
   */
  private void reportAndEscape(Throwable cause) {
    onFailure(cause);
    EscapedException.throwIfUnsafe(cause);
  }
}
