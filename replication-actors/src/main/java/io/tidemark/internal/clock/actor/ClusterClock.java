package io.tidemark.internal.clock.actor;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.clock.AgreedTimeOffsets;
import io.tidemark.internal.clock.ClockJumpGuard;
import io.tidemark.internal.clock.ClockSkew;
import io.tidemark.internal.journal.directory.ClockCheckpoint;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.wire.ProducerClock;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * An actor system extension that provides the agreed time, the median of all nodes' wall clocks.
 * Use it instead of the system clock for irreversible steps such as deleting expired data, which
 * one wrong clock must not trigger. The node's broker updates it from heartbeat responses, and any
 * thread may read it.
 */
public final class ClusterClock implements Extension {
  private static final ExtensionId<ClusterClock> ID =
      new ExtensionId<>() {
        @Override
        public ClusterClock createExtension(ActorSystem<?> system) {
          ClusterClock clock = new ClusterClock(BackgroundFailures.get(system));
          ProducerClock.get(system).follow(clock::nearestMs);
          return clock;
        }
      };

  private static final String FAILURE_LABEL = "Retention by time";

  private record State(AgreedTimeOffsets offsets, ClockJumpGuard guard) {}

  private final long origin = System.nanoTime();
  private volatile State state = new State(AgreedTimeOffsets.UNKNOWN, ClockJumpGuard.NONE);
  private volatile Consumer<ClockCheckpoint> checkpoints = checkpoint -> {};
  private final BackgroundFailures failures;

  private ClusterClock(BackgroundFailures failures) {
    this.failures = failures;
  }

  public static ClusterClock get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Returns the time on the monotonic clock to which the {@link AgreedTimeOffsets} are relative. */
  public long nanos() {
    return System.nanoTime() - origin;
  }

  /**
   * Restores the last trusted time from the node's previous run, so that a jump of the clock across the restart is detected. Call it before the broker starts.
   *
   * @param newCheckpoints receives the checkpoint for the next run after each update; must not
   *     block
   */
  public void resume(ClockCheckpoint last, Consumer<ClockCheckpoint> newCheckpoints) {
    state = new State(AgreedTimeOffsets.UNKNOWN, ClockJumpGuard.resume(last));
    checkpoints = newCheckpoints;
  }

  /** Publishes the broker's latest estimate of the agreed time, and reports when a jump of the clock pauses time-based retention. */
  public void set(AgreedTimeOffsets newer) {
    long nowMs = TimeUnit.NANOSECONDS.toMillis(nanos());
    State before = state;
    ClockJumpGuard guard = before.guard().with(newer, nowMs);
    state = new State(newer, guard);
    if (!newer.isKnown()) {
      return;
    }
    if (guard.isPaused() && !(before.offsets().isKnown() && before.guard().isPaused())) {
      failures.report(
          FAILURE_LABEL,
          "it is paused, because this node was down for a long time or its clock has jumped ahead. It resumes by itself within an hour. If the clock is wrong, correct it before then");
    } else if (!guard.isPaused() && before.guard().isPaused()) {
      failures.clear(FAILURE_LABEL);
    }
    checkpoints.accept(guard.checkpoint(nowMs));
  }

  public AgreedTime now() {
    State known = state;
    AgreedTime time = known.offsets().at(nanos(), System.currentTimeMillis());
    return new AgreedTime(
        time.earliestMs(), time.latestMs(), time.isKnown(), known.guard().isPaused());
  }

  /**
   * Returns a timestamp from which a later expiry will be measured. It is the later of the local
   * and the agreed time, because a timestamp that is too early would make data expire early.
   */
  public long stampMs() {
    long ownMs = System.currentTimeMillis();
    return Math.max(ownMs, state.offsets().at(nanos(), ownMs).latestMs());
  }

  /** Returns this node's wall-clock time, clamped to the bounds of the agreed time. */
  private long nearestMs() {
    long ownMs = System.currentTimeMillis();
    AgreedTime agreed = state.offsets().at(nanos(), ownMs);
    return Math.max(agreed.earliestMs(), Math.min(ownMs, agreed.latestMs()));
  }

  public ClockSkew skew() {
    long ownMs = System.currentTimeMillis();
    return ClockSkew.of(ownMs, state.offsets().at(nanos(), ownMs));
  }
}
