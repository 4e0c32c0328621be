package io.tidemark.internal.clock.actor;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.clock.AgreedTimeOffsets;
import io.tidemark.internal.clock.ClockJumpGuard;
import io.tidemark.internal.clock.ClockSkew;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.extension.RecordClock;
import io.tidemark.internal.storage.directory.ClockCheckpoint;
import io.tidemark.internal.supervision.BackgroundFailures;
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
      ExtensionIds.typed(ClusterClock::createExtension);

  private static ClusterClock createExtension(ActorSystem<?> system) {
    ClusterClock clock = new ClusterClock(BackgroundFailures.get(system));
    RecordClock.get(system).setSource(clock::correctedWallClockMs);
    return clock;
  }

  private static final String FAILURE_LABEL = "Retention by time";

  private record State(AgreedTimeOffsets offsets, ClockJumpGuard guard) {}

  private final long originNanos = System.nanoTime();
  private volatile State state = new State(AgreedTimeOffsets.UNKNOWN, ClockJumpGuard.NONE);
  private volatile Consumer<ClockCheckpoint> checkpointListener = checkpoint -> {};
  private final BackgroundFailures failures;

  private ClusterClock(BackgroundFailures failures) {
    this.failures = failures;
  }

  public static ClusterClock get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Returns the time on the monotonic clock to which the {@link AgreedTimeOffsets} are relative.
   */
  public long nanos() {
    return System.nanoTime() - originNanos;
  }

  /**
   * Restores the last trusted time from the node's previous run, so that a jump of the clock across
   * the restart is detected. Call it before the broker starts.
   *
   * @param listener receives the checkpoint for the next run after each update; must not block
   */
  public void resume(ClockCheckpoint lastCheckpoint, Consumer<ClockCheckpoint> listener) {
    state = new State(AgreedTimeOffsets.UNKNOWN, ClockJumpGuard.resume(lastCheckpoint));
    checkpointListener = listener;
  }

  /**
   * Publishes the broker's latest estimate of the agreed time, and reports when a jump of the clock
   * pauses time-based retention.
   */
  public void update(AgreedTimeOffsets newOffsets) {
    long nowMs = TimeUnit.NANOSECONDS.toMillis(nanos());
    State before = state;
    ClockJumpGuard guard = before.guard().updated(newOffsets, nowMs);
    state = new State(newOffsets, guard);
    if (!newOffsets.isKnown()) {
      return;
    }
    if (guard.isPaused() && !(before.offsets().isKnown() && before.guard().isPaused())) {
      failures.report(
          FAILURE_LABEL,
          "it is paused, because this node was down for a long time or its clock has jumped ahead. It resumes by itself within an hour. If the clock is wrong, correct it before then");
    } else if (!guard.isPaused() && before.guard().isPaused()) {
      failures.clear(FAILURE_LABEL);
    }
    checkpointListener.accept(guard.checkpoint(nowMs));
  }

  public AgreedTime now() {
    State current = state;
    AgreedTime time = current.offsets().timeAt(nanos(), System.currentTimeMillis());
    return new AgreedTime(
        time.earliestMs(), time.latestMs(), time.isKnown(), current.guard().isPaused());
  }

  /**
   * Returns a timestamp from which a later expiry will be measured. It is the later of the local
   * and the agreed time, because a timestamp that is too early would make data expire early.
   */
  public long timestampForExpiryMs() {
    long localMs = System.currentTimeMillis();
    return Math.max(localMs, state.offsets().timeAt(nanos(), localMs).latestMs());
  }

  /** Returns this node's wall-clock time, clamped to the bounds of the agreed time. */
  private long correctedWallClockMs() {
    long localMs = System.currentTimeMillis();
    AgreedTime agreed = state.offsets().timeAt(nanos(), localMs);
    return Math.max(agreed.earliestMs(), Math.min(localMs, agreed.latestMs()));
  }

  public ClockSkew skew() {
    long localMs = System.currentTimeMillis();
    return ClockSkew.of(localMs, state.offsets().timeAt(nanos(), localMs));
  }
}
