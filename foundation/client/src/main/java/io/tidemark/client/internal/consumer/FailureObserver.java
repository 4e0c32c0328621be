package io.tidemark.client.internal.consumer;

import akka.actor.typed.Behavior;
import akka.actor.typed.BehaviorInterceptor;
import akka.actor.typed.Signal;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.internal.InterceptorImpl;
import org.jspecify.annotations.Nullable;

/**
 * Sees the exceptions of an application's actor before the actor's own supervisors do. A supervisor
 * that resumes or restarts the actor hides the exception from everything further out, such as
 * {@link ActorIncarnation}, so this interceptor is inserted below all others.
 */
final class FailureObserver extends BehaviorInterceptor<Object, Object> {
  private @Nullable Throwable failure;

  FailureObserver() {
    super(Object.class);
  }

  /**
   * Returns a started behavior with this observer as its innermost interceptor. A behavior without
   * interceptors has no supervisor, and is returned as it is.
   */
  @SuppressWarnings("unchecked") // This interceptor passes messages of any type on unchanged.
  Behavior<Object> insertInto(Behavior<Object> behavior) {
    if (!(behavior instanceof InterceptorImpl<?, ?>)) {
      return behavior;
    }
    var outer = (InterceptorImpl<Object, Object>) behavior;
    Behavior<Object> nested = outer.nestedBehavior();
    if (nested instanceof InterceptorImpl<?, ?>) {
      return outer.replaceNested(insertInto(nested));
    }
    return equals(outer.interceptor())
        ? outer
        : outer.replaceNested(new InterceptorImpl<>(this, nested));
  }

  /** Returns and forgets the exception that the actor has thrown since the last call, if any. */
  @Nullable Throwable pollFailure() {
    Throwable thrown = failure;
    failure = null;
    return thrown;
  }

  @Override
  public Behavior<Object> aroundReceive(
      TypedActorContext<Object> actor, Object message, ReceiveTarget<Object> target) {
    try {
      return target.apply(actor, message);
    } catch (Throwable e) {
      failure = e;
      throw e;
    }
  }

  @Override
  public Behavior<Object> aroundSignal(
      TypedActorContext<Object> actor, Signal signal, SignalTarget<Object> target) {
    try {
      return target.apply(actor, signal);
    } catch (Throwable e) {
      failure = e;
      throw e;
    }
  }
}
