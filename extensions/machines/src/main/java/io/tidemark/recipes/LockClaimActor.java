package io.tidemark.recipes;

import static io.tidemark.internal.time.Deadlines.NEVER;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.retry.Backoff;
import io.tidemark.machines.MachineException;
import io.tidemark.machines.MachineRef;
import io.tidemark.recipes.internal.LockClaim;
import io.tidemark.recipes.internal.LockClaim.Phase;
import io.tidemark.recipes.internal.LockMachine;
import io.tidemark.recipes.internal.LockMachine.Acquire;
import io.tidemark.recipes.internal.LockWaiters;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Acquires, renews and finally releases a distributed lock for one caller. {@link LockClaim} makes
 * the decisions, while this actor sends the commands to the lock's state machine, runs the renewal
 * timer, and updates the {@link FencedLock} that the application holds.
 */
final class LockClaimActor {
  sealed interface Message {}

  private record AcquireReplied(long token) implements Message {}

  private record AcquireFailed(Throwable cause) implements Message {}

  private enum Notice implements Message {
    TICK,
    FIRST_IN_QUEUE,
    RELEASE
  }

  /**
   * What the actor needs to run one claim.
   *
   * @param renewalInterval the interval at which the claim is renewed
   */
  record Setup(
      MachineRef<LockMachine.Queue> machine,
      Acquire acquire,
      Duration renewalInterval,
      FencedLock lock,
      LockWaiters waiters) {}

  private static final long MIN_BACKOFF_MS = 100;
  private static final long MAX_BACKOFF_MS = 5_000;

  private final ActorContext<Message> context;
  private final TimerScheduler<Message> timers;
  private final Setup setup;
  private final FencedLock lock;
  private final LockClaim claim;

  /**
   * The error with which the wait for the grant fails, or null if the claim has not been rejected.
   */
  private @Nullable Throwable rejection;

  private LockClaimActor(
      ActorContext<Message> context, TimerScheduler<Message> timers, Setup setup) {
    this.context = context;
    this.timers = timers;
    this.setup = setup;
    this.lock = setup.lock();
    this.claim = new LockClaim(setup.acquire(), setup.renewalInterval().toNanos());
  }

  static Behavior<Message> create(Setup setup) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(timers -> new LockClaimActor(context, timers, setup).start()));
  }

  private Behavior<Message> start() {
    ActorRef<Message> self = context.getSelf();
    lock.releaseRequested.thenRun(() -> self.tell(Notice.RELEASE));
    self.tell(Notice.TICK);
    return Behaviors.receive(Message.class)
        .onMessage(AcquireReplied.class, it -> processInput(() -> handleAcquireReply(it.token())))
        .onMessage(AcquireFailed.class, it -> processInput(() -> handleAcquireFailure(it.cause())))
        .onMessageEquals(Notice.TICK, () -> processInput(() -> {}))
        .onMessageEquals(Notice.FIRST_IN_QUEUE, () -> processInput(claim::handleFirstInQueue))
        .onMessageEquals(Notice.RELEASE, () -> processInput(claim::end))
        .onSignal(PostStop.class, signal -> onPostStop())
        .build();
  }

  /**
   * Handles the reply to an acquire command, and watches the lock's queue if the claim must wait.
   */
  private void handleAcquireReply(long token) {
    lock.recordAcquireReply(token);
    claim.handleReply(token, lock.nowNanos());
    if (token == LockMachine.REJECTED) {
      rejection =
          new RejectedExecutionException(
              "Lock '%s' is overloaded: claims arrive faster than it is handed over, and waiters have timed out. Try again later, or spread the work over more locks."
                  .formatted(setup.machine().id()));
    } else if (claim.hasTooManyLateGrants()) {
      rejection =
          new TimeoutException(
              "%s was granted too late for its time to live of %s ms; choose a longer one"
                  .formatted(lock, setup.acquire().timeToLiveMs()));
    }
    if (claim.phase() == Phase.WAITING) {
      ActorRef<Message> self = context.getSelf();
      // If the watch fails, the next renewal finds the grant.
      setup
          .waiters()
          .add(setup.machine(), setup.acquire().claim(), () -> self.tell(Notice.FIRST_IN_QUEUE));
    } else {
      stopWaiting();
    }
  }

  /** Unsubscribes from the notification that this claim is first in the lock's queue. */
  private void stopWaiting() {
    setup.waiters().remove(setup.machine().id(), setup.acquire().claim());
  }

  private void handleAcquireFailure(Throwable failure) {
    Throwable cause = FailureCauses.unwrap(failure);
    if (cause instanceof MachineException it && it.isOutcomeUnknown()) {
      claim.handleUnknownOutcome();
    }
    claim.handleFailure(isTransient(cause), lock.nowNanos());
    rejection = claim.phase() == Phase.ENDED ? cause : null;
  }

  private static boolean isTransient(Throwable cause) {
    return cause instanceof MachineException rejected
        && (rejected.isOutcomeUnknown() || rejected.error().isRetriable());
  }

  /**
   * Applies one input to the claim, and acts on the result: it sends an acquire command if one is
   * due, updates the application's lock, and restarts the timer or stops.
   */
  private Behavior<Message> processInput(Runnable input) {
    input.run();
    if (lock.isAbandoned.get()) {
      claim.handleAbandoned(lock.nowNanos());
    }
    claim
        .poll(lock.nowNanos())
        .ifPresent(
            acquire ->
                context.pipeToSelf(
                    setup.machine().ask(acquire),
                    (token, failure) ->
                        failure == null ? new AcquireReplied(token) : new AcquireFailed(failure)));
    if (claim.phase() == Phase.ENDED) {
      return Behaviors.stopped();
    }
    if (claim.phase() == Phase.HELD) {
      lock.markHeld(claim.token(), claim.heldUntilNanos());
    }
    if (claim.nextDeadline() != NEVER) {
      timers.startSingleTimer(
          Notice.TICK, Duration.ofNanos(Math.max(1, claim.nextDeadline() - lock.nowNanos())));
    }
    return Behaviors.same();
  }

  /**
   * Completes the caller's stages and releases the claim. The release cannot overtake an acquire
   * command that is still in flight, because one caller's commands keep their order.
   */
  private Behavior<Message> onPostStop() {
    lock.markNotHeld();
    stopWaiting();
    long token = claim.token();
    Throwable cause =
        rejection != null
            ? rejection
            : new CancellationException(lock + " ended before it was granted");

    if (token == LockMachine.NO_TOKEN) {
      lock.granted.completeExceptionally(cause);
    } else {
      lock.granted.complete(token);
    }
    lock.ended.complete(Done.done());
    long expiresAtNanos =
        lock.nowNanos() + TimeUnit.MILLISECONDS.toNanos(setup.acquire().timeToLiveMs());
    sendRelease(
        claim.mayBeQueued() ? expiresAtNanos : 0, new Backoff(MIN_BACKOFF_MS, MAX_BACKOFF_MS));
    return Behaviors.same();
  }

  /**
   * Sends the release, and retries transient failures, because the lock would otherwise be blocked
   * until the claim expires. The caller's stage waits for retries only during a short overload, and
   * fails at once for other errors.
   */
  private void sendRelease(long retryDeadlineNanos, Backoff backoff) {
    setup
        .machine()
        .ask(claim.releaseCommand())
        .whenComplete(
            (wasQueued, failure) -> {
              if (failure == null) {
                lock.released.complete(Done.done());
              } else {
                handleReleaseFailure(FailureCauses.unwrap(failure), retryDeadlineNanos, backoff);
              }
            });
  }

  /**
   * Schedules a retry of the release after a transient failure, and fails the caller's stage unless
   * the cause is a short overload.
   */
  private void handleReleaseFailure(Throwable cause, long retryDeadlineNanos, Backoff backoff) {
    boolean shouldRetry = isTransient(cause) && lock.nowNanos() < retryDeadlineNanos;
    boolean isOverload = cause instanceof MachineException it && it.error() == ErrorCode.OVERLOADED;
    if (!shouldRetry || !isOverload || backoff.lastDelay() == MAX_BACKOFF_MS) {
      lock.released.completeExceptionally(cause);
    }
    if (shouldRetry) {
      CompletableFuture.delayedExecutor(backoff.nextDelay(), TimeUnit.MILLISECONDS, Runnable::run)
          .execute(() -> sendRelease(retryDeadlineNanos, backoff));
    }
  }
}
