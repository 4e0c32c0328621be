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
import io.tidemark.client.internal.LoggerNames;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.text.EscapingLogger;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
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
 *
 * <p>The incarnation also fails the actor if a supervisor would let it live on with a state that
 * does not fit its position, or without further records: after a restart further inside, or after
 * {@code resume} while the actor holds a record.
 */
public final class ActorIncarnation extends BehaviorInterceptor<Object, Object> {
  /** Carries an exception from the function of {@code pipeToSelf} to this interceptor. */
  private static final class ConsumerFailure extends RuntimeException {
    /** An actor has several of these interceptors if it nests the methods of ActorConsumer. */
    private final transient ActorIncarnation owner;

    private final RuntimeException reason;

    ConsumerFailure(ActorIncarnation owner, RuntimeException reason) {
      super(reason);
      this.owner = owner;
      this.reason = reason;
    }
  }

  private final ActorContext<Object> context;
  private final SharedKillSwitch killSwitch = KillSwitches.shared("tidemark-actor-consumer");

  /**
   * A child that does nothing. By default, a supervisor stops all children before a restart, which
   * reveals even a supervisor that {@link #failures} cannot get below.
   */
  private final ActorRef<Void> restartDetector;

  private final FailureObserver failures = new FailureObserver();
  private volatile boolean hasEnded;

  /** Whether the actor has asked for the record after the last one that it has received. */
  private AtomicBoolean isNextRequested = new AtomicBoolean(true);

  /** Why the actor must not handle another message, or null while it may. */
  private @Nullable RuntimeException fatalFailure;

  private boolean hasThrownFatalFailure;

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

  private @Nullable Object create(Supplier<?> createMessage) {
    try {
      return createMessage.get();
    } catch (RuntimeException e) {
      throw new ConsumerFailure(this, e);
    }
  }

  /**
   * Notes that the actor is about to receive a record, and gets no other before it has set this
   * flag. Only the actor may call this.
   */
  public void awaitRequest(AtomicBoolean isRequested) {
    isNextRequested = isRequested;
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
      return failures.insertInto(started);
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
    return fatalFailure == null
        ? observe(() -> target.apply(actor, message))
        : throwOrStop(fatalFailure);
  }

  @Override
  public Behavior<Object> aroundSignal(
      TypedActorContext<Object> actor, Signal signal, SignalTarget<Object> target) {
    if (signal instanceof PreRestart || signal instanceof PostStop) {
      end();
      return target.apply(actor, signal);
    }
    if (fatalFailure != null) {
      return throwOrStop(fatalFailure);
    }
    if (signal instanceof MessageAdaptionFailure adaption
        && adaption.exception() instanceof ConsumerFailure failure
        && equals(failure.owner)) {
      // A behavior from Akka's builder would ignore this signal, and live on without its records.
      return throwOrStop(failure.reason);
    }
    if (signal instanceof Terminated child && child.getRef().equals(restartDetector)) {
      return throwOrStop(restartedException(/* cause= */ null));
    }
    return observe(() -> target.apply(actor, signal));
  }

  /** Lets the actor handle a message or a signal, and checks what became of an exception. */
  private Behavior<Object> observe(Supplier<Behavior<Object>> handle) {
    if (hasEnded) {
      return handle.get();
    }
    Behavior<Object> next;
    try {
      next = handle.get();
    } catch (Throwable e) {
      // A supervisor further out decides. Unless it resumes the actor, it ends this incarnation.
      failures.pollFailure();
      failIfRecordIsHeld(e);
      throw e;
    }
    Throwable supervised = failures.pollFailure();
    if (supervised != null && next.equals(Behaviors.same())) {
      failIfRecordIsHeld(supervised);
    } else if (supervised != null && Behavior.isAlive(next)) {
      failAtNextMessage(restartedException(supervised));
    }
    return failures.insertInto(next);
  }

  /** Fails a resumed actor that has not asked for the next record, because it may never do so. */
  private void failIfRecordIsHeld(Throwable cause) {
    if (!isNextRequested.get()) {
      failAtNextMessage(
          new IllegalStateException(
              "The actor was resumed after an exception before it had called requestNext, so it"
                  + " might wait for its next record forever. Call requestNext before anything that"
                  + " can throw, or supervise the call of ActorConsumer with a restart",
              cause));
    }
  }

  private static IllegalStateException restartedException(@Nullable Throwable cause) {
    return new IllegalStateException(
        "The actor was restarted inside of ActorConsumer.consume, or has stopped all its"
            + " children, so it may have lost the state that belongs to its position. Put"
            + " Behaviors.supervise around the call of ActorConsumer",
        cause);
  }

  /** Makes the actor's next message fail, and sends one in case no other arrives. */
  private void failAtNextMessage(RuntimeException failure) {
    fatalFailure = failure;
    send(
        () -> {
          throw failure;
        });
  }

  /**
   * Throws a failure after which the actor cannot consume. If it was thrown before, a supervisor
   * has resumed the actor, which is stopped instead.
   */
  private Behavior<Object> throwOrStop(RuntimeException failure) {
    if (hasThrownFatalFailure) {
      EscapingLogger.of(LoggerNames.CONSUMER)
          .error(
              "Stopping the actor {}, because its supervisor has resumed it although it cannot consume any more: {}",
              context.getSelf().path(),
              failure.getMessage());
      return Behaviors.stopped();
    }
    hasThrownFatalFailure = true;
    failAtNextMessage(failure);
    throw failure;
  }
}
