package io.tidemark.internal.partition.actor;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.internal.dispatch.PreciseTimer;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;

/**
 * Wakes a replica's actor at its earliest deadline, so that all its timeouts share one timer. The
 * timer is only ever moved to an earlier time, so it may fire when nothing is due. Akka's scheduler
 * can be two ticks (20 ms) late, so shorter delays use a {@code PreciseTimer}.
 */
public final class DeadlineTimer {

  /** Two ticks of Akka's scheduler with its default setting. */
  private static final long MAX_PRECISE_DELAY_NANOS = MILLISECONDS.toNanos(20);

  /** The common origin of all timers, so that their times can be compared. */
  private static final long ORIGIN = System.nanoTime();

  private final TimerScheduler<ReplicaMessage> timers;
  private final ReplicaMessage tick;
  private final PreciseTimer<ReplicaMessage> preciseTimer;
  private long firesAtNanos = NEVER;

  /**
   * Creates a timer that is not set yet.
   *
   * @param tick the message to send; it is dropped if the actor has stopped
   */
  public DeadlineTimer(
      TimerScheduler<ReplicaMessage> timers, ActorRef<ReplicaMessage> actor, ReplicaMessage tick) {
    this.timers = timers;
    this.tick = tick;
    this.preciseTimer = new PreciseTimer<>(actor, tick);
  }

  /** Returns the monotonic time in nanoseconds, starting at zero. */
  public long now() {
    return nanosSinceOrigin();
  }

  /** Returns the same time as {@link #now}, for threads that have no timer. */
  static long nanosSinceOrigin() {
    return System.nanoTime() - ORIGIN;
  }

  /**
   * Notes that the actor has received the timer's message, so that a later deadline can be
   * scheduled.
   */
  public void markFired() {
    firesAtNanos = NEVER;
  }

  /**
   * Sets the timer, unless it is already due to fire earlier. No deadline is lost that way, because
   * the actor schedules its next deadline again when the timer fires.
   */
  public void schedule(long deadlineNanos, long now) {
    if (deadlineNanos >= firesAtNanos) {
      return;
    }
    firesAtNanos = deadlineNanos;
    long delayNanos = deadlineNanos - now;
    if (delayNanos > 0 && delayNanos < MAX_PRECISE_DELAY_NANOS) {
      timers.cancel(tick);
      preciseTimer.scheduleIn(delayNanos);
    } else {
      preciseTimer.cancel();
      timers.startSingleTimer(
          tick, Duration.ofMillis(Math.max(1, NANOSECONDS.toMillis(delayNanos))));
    }
  }
}
