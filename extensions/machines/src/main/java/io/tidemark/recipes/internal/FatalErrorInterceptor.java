package io.tidemark.recipes.internal;

import akka.actor.typed.Behavior;
import akka.actor.typed.BehaviorInterceptor;
import akka.actor.typed.Signal;
import akka.actor.typed.TypedActorContext;
import java.util.function.Supplier;

/**
 * Guards the application's actor that {@code LeaderElection} runs on the elected node. If the actor
 * throws an {@link Error}, this interceptor wraps it in an ordinary exception, so that only the
 * actor fails. Akka would otherwise exit the JVM on a missing class or a stack overflow, and each
 * newly elected node would crash in turn.
 */
public final class FatalErrorInterceptor extends BehaviorInterceptor<Object, Object> {
  public FatalErrorInterceptor() {
    super(Object.class);
  }

  @Override
  public Behavior<Object> aroundStart(
      TypedActorContext<Object> context, PreStartTarget<Object> target) {
    return runWrappingErrors(() -> target.start(context));
  }

  @Override
  public Behavior<Object> aroundReceive(
      TypedActorContext<Object> context, Object message, ReceiveTarget<Object> target) {
    return runWrappingErrors(() -> target.apply(context, message));
  }

  @Override
  public Behavior<Object> aroundSignal(
      TypedActorContext<Object> context, Signal signal, SignalTarget<Object> target) {
    return runWrappingErrors(() -> target.apply(context, signal));
  }

  private static Behavior<Object> runWrappingErrors(Supplier<Behavior<Object>> code) {
    try {
      return code.get();
    } catch (Error e) {
      throw new IllegalStateException(e);
    }
  }
}
