package io.tidemark.internal.dispatch;

import static io.tidemark.internal.time.Deadlines.NEVER;

import akka.actor.typed.ActorRef;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Sends an actor a message after a delay that is too short for Akka's timers, such as a producer's
 * linger time. Akka's scheduler works in ticks ({@code akka.scheduler.tick-duration}, 10 ms by
 * default) and can be up to two ticks late, so this class uses the JDK's scheduler. It is not
 * thread-safe.
 */
public final class PreciseTimer<T> {
  private final ActorRef<T> actor;
  private final T message;
  private long firesAtNanos;

  /** Completes with true when the delay has passed, with false when the timer is cancelled. */
  private CompletableFuture<Boolean> pendingTimeout = CompletableFuture.completedFuture(false);

  /**
   * Creates a timer that is not scheduled yet.
   *
   * @param message the message to send; it is dropped if the actor has stopped
   */
  public PreciseTimer(ActorRef<T> actor, T message) {
    this.actor = actor;
    this.message = message;
  }

  /**
   * Sends the message once after the delay. Replaces an earlier timer, so that timers do not pile
   * up when their messages set new ones.
   *
   * @param delayNanos the delay; zero or less sends the message immediately
   */
  public void scheduleIn(long delayNanos) {
    cancel();
    pendingTimeout = new CompletableFuture<>();
    pendingTimeout.thenAccept(
        hasExpired -> {
          if (hasExpired) {
            actor.tell(message);
          }
        });
    pendingTimeout.completeOnTimeout(true, delayNanos, TimeUnit.NANOSECONDS);
  }

  /**
   * Schedules the message for the deadline, unless the timer is already set to fire earlier. A busy
   * actor moves its deadline with each message, and rescheduling each time would be wasteful.
   *
   * @param deadlineNanos the time to fire, on the same clock as {@code nowNanos}, or {@code NEVER}
   *     to schedule nothing
   */
  public void scheduleBy(long deadlineNanos, long nowNanos) {
    if (deadlineNanos != NEVER && (deadlineNanos < firesAtNanos || pendingTimeout.isDone())) {
      firesAtNanos = deadlineNanos;
      scheduleIn(deadlineNanos - nowNanos);
    }
  }

  /** Cancels the timer. A message that was already sent may still arrive. */
  public void cancel() {
    pendingTimeout.complete(false);
  }
}
