package io.tidemark.client.internal.consumer;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.BehaviorInterceptor;
import akka.actor.typed.MessageAdaptionFailure;
import akka.actor.typed.PostStop;
import akka.actor.typed.PreRestart;
import akka.actor.typed.Signal;
import akka.actor.typed.Terminated;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.AbruptStageTerminationException;
import akka.stream.KillSwitches;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.Source;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ties streams and their messages to one incarnation of an application's actor. A restarted actor
 * keeps its mailbox, so it would otherwise receive what its predecessor's stream had sent.
 *
 * <p>Invariant: once the incarnation has failed or stopped, no message of {@link #send} reaches the
 * actor, even if it is already in the mailbox. Akka runs the function of {@code pipeToSelf} in the
 * actor, just before it would deliver the result, and drops a result of null.
 */
public final class ActorIncarnation extends BehaviorInterceptor<Object, Object> {
  /** Carries an exception from the function of {@code pipeToSelf} to this interceptor. */
  private static final class ConsumerFailure extends RuntimeException {
    private final RuntimeException reason;

    ConsumerFailure(RuntimeException reason) {
      super(reason);
      this.reason = reason;
    }
  }

  private final ActorContext<Object> context;
  private final SharedKillSwitch killSwitch = KillSwitches.shared("tidemark-actor-consumer");

  /**
   * A child that does nothing. A supervisor further inside hides a restart from this interceptor,
   * but stops all children before it.
   */
  private final ActorRef<Void> restartDetector;

  private volatile boolean hasEnded;

  private ActorIncarnation(ActorContext<Object> context) {
    super(Object.class);
    this.context = context;
    this.restartDetector =
        context.spawnAnonymous(ActorFailurePolicy.OWNER_DECIDES.supervise(Behaviors.empty()));
    context.watch(restartDetector);
  }

  /** Returns a behavior that passes its incarnation to the function, and runs the result. */
  @SuppressWarnings("unchecked") // The interceptor passes each message on unchanged.
  public static <M> Behavior<M> around(Function<ActorIncarnation, Behavior<M>> createBehavior) {
    return (Behavior<M>)
        Behaviors.setup(
            context -> {
              ActorIncarnation incarnation = new ActorIncarnation(context);
              return Behaviors.intercept(
                  () -> incarnation,
                  Behaviors.setup(same -> (Behavior<Object>) createBehavior.apply(incarnation)));
            });
  }

  /** Runs a stream until it ends by itself, or the incarnation does. */
  public CompletionStage<Done> run(Source<?, ?> stream) {
    return ForeignStages.detach(stream.via(killSwitch.flow()).run(context.getSystem()));
  }

  /**
   * Sends the actor a message, which is created inside of the actor. Any thread may call this.
   *
   * @param createMessage may return null to send nothing, or throw to fail the actor
   */
  public void send(Supplier<?> createMessage) {
    if (!hasEnded) {
      context.pipeToSelf(
          CompletableFuture.completedFuture(Done.done()),
          (done, never) -> hasEnded ? null : create(createMessage));
    }
  }

  private static @Nullable Object create(Supplier<?> createMessage) {
    try {
      return createMessage.get();
    } catch (RuntimeException e) {
      throw new ConsumerFailure(e);
    }
  }

  /** Fails the actor, unless the shutdown of the actor system has caused the failure. */
  public void fail(Throwable failure) {
    if (CoordinatedShutdown.get(context.getSystem()).getShutdownReason().isEmpty()
        && !(FailureCauses.unwrap(failure) instanceof AbruptStageTerminationException)) {
      send(
          () -> {
            throw FailureCauses.unwrap(failure) instanceof RuntimeException unchecked
                ? unchecked
                : new IllegalStateException("The actor's consumer has failed", failure);
          });
    }
  }

  /** Stops the streams and their messages. Only the actor may call this. */
  public void end() {
    if (!hasEnded) {
      hasEnded = true;
      killSwitch.shutdown();
      context.unwatch(restartDetector);
      context.stop(restartDetector);
    }
  }

  @Override
  public Behavior<Object> aroundStart(
      TypedActorContext<Object> actor, PreStartTarget<Object> target) {
    boolean isRunning = false;
    try {
      Behavior<Object> started = target.start(actor);
      isRunning = Behavior.isAlive(started);
      return started;
    } finally {
      // A behavior that has never started gets no signal.
      if (!isRunning) {
        end();
      }
    }
  }

  @Override
  public Behavior<Object> aroundReceive(
      TypedActorContext<Object> actor, Object message, ReceiveTarget<Object> target) {
    return target.apply(actor, message);
  }

  @Override
  public Behavior<Object> aroundSignal(
      TypedActorContext<Object> actor, Signal signal, SignalTarget<Object> target) {
    if (signal instanceof PreRestart || signal instanceof PostStop) {
      end();
    } else if (signal instanceof MessageAdaptionFailure adaption
        && adaption.exception() instanceof ConsumerFailure failure) {
      // A behavior from Akka's builder would ignore this signal, and live on without its records.
      throw failure.reason;
    } else if (signal instanceof Terminated child && child.getRef().equals(restartDetector)) {
      throw new IllegalStateException(
          "The actor was restarted inside of ActorConsumer.consume, or has stopped all its"
              + " children, so it may have lost the state that belongs to its position. Put"
              + " Behaviors.supervise around the call of ActorConsumer");
    }
    return target.apply(actor, signal);
  }
}
