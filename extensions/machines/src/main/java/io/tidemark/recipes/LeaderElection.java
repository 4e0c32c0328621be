package io.tidemark.recipes;

import akka.Done;
import akka.actor.ActorInitializationException;
import akka.actor.Cancellable;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.ChildFailed;
import akka.actor.typed.PostStop;
import akka.actor.typed.Terminated;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.annotation.ApiMayChange;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.recipes.internal.FatalErrorInterceptor;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.slf4j.Logger;

/**
 * Runs an actor on whichever candidate currently holds a lock. The lock has the election's name, so
 * {@link Locks#holder} and {@link Locks#watch} show the leader.
 *
 * <pre>{@code
 * LeaderElection.start(
 *     Locks.get(system), "importer", Duration.ofSeconds(10), lock -> Importer.create(lock.token()));
 * }</pre>
 *
 * <p>The actor is stopped when the lock is lost. Because it may still be processing a message at
 * that moment, it should protect its writes with the fencing token. If the actor stops by itself,
 * the next candidate takes over. In both cases, this node becomes a candidate again after a second.
 * A graceful shutdown hands over leadership immediately.
 */
@ApiMayChange
public final class LeaderElection {
  private static final Duration CAMPAIGN_DELAY = Duration.ofSeconds(1);

  private enum Message {
    CAMPAIGN,
    GRANTED,
    TERM_ENDED,

    RESIGN
  }

  private final Logger log = EscapingLogger.summarizing(LeaderElection.class);
  private final Locks locks;
  private final String name;
  private final Duration timeToLive;
  private final Function<FencedLock, Behavior<?>> leaderBehavior;
  private final CompletableFuture<Done> resignRequested = new CompletableFuture<>();
  private final CompletableFuture<Done> resigned = new CompletableFuture<>();

  private LeaderElection(
      Locks locks,
      String name,
      Duration timeToLive,
      Function<FencedLock, Behavior<?>> leaderBehavior) {
    this.locks = locks;
    this.name = name;
    this.timeToLive = timeToLive;
    this.leaderBehavior = Objects.requireNonNull(leaderBehavior, "leader");
  }

  /**
   * Makes this actor system a candidate, and returns immediately.
   *
   * @param name the name of the election and its lock, of 1 to 1,000 characters
   * @param timeToLive how long the others wait after a leader has crashed, from 100 ms to one day
   * @param leaderBehavior creates the actor's behavior each time this candidate is elected
   * @throws IllegalArgumentException if the name or the time to live is invalid
   */
  public static LeaderElection start(
      Locks locks,
      String name,
      Duration timeToLive,
      Function<FencedLock, Behavior<?>> leaderBehavior) {
    locks.validate(name, timeToLive);
    LeaderElection election = new LeaderElection(locks, name, timeToLive, leaderBehavior);
    Cancellable shutdownTask =
        CoordinatedShutdown.get(locks.system)
            .addCancellableTask(
                CoordinatedShutdown.PhaseServiceRequestsDone(), "tidemark-resign", election::stop);
    election.resigned.thenRun(shutdownTask::cancel);
    locks
        .spawner
        .spawn(ActorFailurePolicy.FAIL_NODE.supervise(Behaviors.setup(election::candidate)))
        .exceptionally(
            failure -> {
              election.resigned.complete(Done.done());
              return null;
            });
    return election;
  }

  /**
   * Withdraws this candidate permanently. Calling it again has no further effect.
   *
   * @return a stage that completes when the actor has stopped and the lock has been released. It
   *     also completes if the release fails, in which case the lock expires
   */
  public CompletionStage<Done> stop() {
    resignRequested.complete(Done.done());
    return locks.pool.deliver(resigned.copy());
  }

  /** Returns the initial behavior, which waits until this node may take part in the election. */
  private Behavior<Message> candidate(ActorContext<Message> context) {
    ActorRef<Message> self = context.getSelf();
    resignRequested.thenRun(() -> self.tell(Message.RESIGN));
    // Wait until any restore is finished. A leader in a restored copy of the cluster would have a
    // higher fencing token than the original cluster's leader, and lock that leader out.
    locks.restoreFinished.get().thenRun(() -> self.tell(Message.CAMPAIGN));
    return Behaviors.receive(Message.class)
        .onMessageEquals(Message.CAMPAIGN, () -> campaign(context))
        .onMessageEquals(Message.RESIGN, Behaviors::stopped)
        .onSignal(
            PostStop.class,
            signal -> {
              resigned.complete(Done.done());
              return Behaviors.same();
            })
        .build();
  }

  /**
   * Requests the lock and waits for it. Each request results in exactly one {@code TERM_ENDED}, and
   * the next request is made only after that message.
   */
  private Behavior<Message> campaign(ActorContext<Message> context) {
    ActorRef<Message> self = context.getSelf();
    FencedLock lock = locks.acquireManaged(name, timeToLive);
    lock.granted()
        .whenComplete(
            (token, failure) -> {
              if (failure == null) {
                self.tell(Message.GRANTED);
              } else if (!(failure.getCause() instanceof CancellationException)) {
                log.warn("Cannot join election '{}'; retrying: {}", name, failure.getMessage());
                reportFailure(failure);
              }
              lock.ended().thenRun(() -> self.tell(Message.TERM_ENDED));
            });
    return Behaviors.receive(Message.class)
        .onMessageEquals(
            Message.GRANTED, () -> lock.isHeld() ? becomeLeader(context, lock) : Behaviors.same())
        .onMessageEquals(Message.TERM_ENDED, () -> betweenTerms(context, lock))
        .onMessageEquals(Message.RESIGN, () -> release(lock))
        .onSignal(PostStop.class, signal -> onPostStop(lock))
        .build();
  }

  /** Spawns and watches the application's actor, now that this candidate holds the lock. */
  private Behavior<Message> becomeLeader(ActorContext<Message> context, FencedLock lock) {
    log.info("This node leads election '{}' with token {}", name, lock.token());
    ActorRef<Object> child =
        context.spawnAnonymous(
            ActorFailurePolicy.OWNER_DECIDES.supervise(
                Behaviors.intercept(
                    FatalErrorInterceptor::new,
                    Behaviors.setup(childContext -> leaderBehavior.apply(lock).unsafeCast()))));
    context.watch(child);
    return leading(context, lock, child, false);
  }

  /**
   * Returns the behavior while the application's actor runs. The lock is released only after that
   * actor has stopped.
   */
  private Behavior<Message> leading(
      ActorContext<Message> context, FencedLock lock, ActorRef<Object> child, boolean isLockLost) {
    return Behaviors.receive(Message.class)
        .onMessageEquals(
            Message.TERM_ENDED,
            () -> {
              log.warn("Lost the lock of election '{}'; stopping the leader's actor", name);
              context.stop(child);
              return leading(context, lock, child, true);
            })
        .onMessageEquals(
            Message.RESIGN,
            () -> {
              context.stop(child);
              return Behaviors.same();
            })
        .onSignal(
            Terminated.class,
            signal -> {
              if (signal instanceof ChildFailed failed) {
                Throwable cause = failed.getCause();
                reportFailure(
                    cause instanceof ActorInitializationException
                        ? Objects.requireNonNullElse(cause.getCause(), cause)
                        : cause);
              }
              return isLockLost ? betweenTerms(context, lock) : releasing(context, lock);
            })
        .onSignal(PostStop.class, signal -> onPostStop(lock))
        .build();
  }

  /**
   * Records a failure of the election or its actor, so that operators see it in the node's status.
   */
  private void reportFailure(Throwable failure) {
    BackgroundFailures.get(locks.system).reportBriefly("Election '%s'".formatted(name), failure);
  }

  /** Releases the lock after the application's actor has stopped, and waits for the term to end. */
  private Behavior<Message> releasing(ActorContext<Message> context, FencedLock lock) {
    lock.release();
    return Behaviors.receive(Message.class)
        .onMessageEquals(Message.TERM_ENDED, () -> betweenTerms(context, lock))
        .onMessageEquals(Message.RESIGN, Behaviors::same)
        .onSignal(PostStop.class, signal -> onPostStop(lock))
        .build();
  }

  /** Waits for a second before campaigning again, or stops if this candidate has resigned. */
  private Behavior<Message> betweenTerms(ActorContext<Message> context, FencedLock previousLock) {
    context.scheduleOnce(CAMPAIGN_DELAY, context.getSelf(), Message.CAMPAIGN);
    if (resignRequested.isDone()) {
      context.getSelf().tell(Message.RESIGN);
    }
    return Behaviors.receive(Message.class)
        .onMessageEquals(Message.CAMPAIGN, () -> campaign(context))
        .onMessageEquals(Message.RESIGN, Behaviors::stopped)
        .onSignal(PostStop.class, signal -> onPostStop(previousLock))
        .build();
  }

  private static Behavior<Message> release(FencedLock lock) {
    lock.release();
    return Behaviors.same();
  }

  /** Releases the lock when the candidate's actor stops, and then completes the resignation. */
  private Behavior<Message> onPostStop(FencedLock lock) {
    lock.release().whenComplete((done, failure) -> resigned.complete(Done.done()));
    return Behaviors.same();
  }
}
