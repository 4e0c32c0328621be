package io.tidemark.internal.clock.actor;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.clock.AgreedTimeOffsets;
import io.tidemark.internal.clock.ClockJumpGuard;
import io.tidemark.internal.clock.ClockSkew;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.wire.ProducerClock;
import java.util.concurrent.TimeUnit;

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

  private record State(AgreedTimeOffsets offsets, ClockJumpGuard doubt) {}

  private final long origin = System.nanoTime();
  private volatile State state = new State(AgreedTimeOffsets.UNKNOWN, ClockJumpGuard.NONE);
  private final BackgroundFailures failures;

  private ClusterClock(BackgroundFailures failures) {
    this.failures = failures;
  }

  public static ClusterClock get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** The monotonic clock that the offsets refer to. */
  public long nanos() {
    return System.nanoTime() - origin;
  }

  /** Call it before the broker starts, with a time in ms since the epoch. */
  public void lastRanAt(long ms) {
    state = new State(AgreedTimeOffsets.UNKNOWN, ClockJumpGuard.after(ms));
  }

  public void set(AgreedTimeOffsets newer) {
    ClockJumpGuard doubt = state.doubt();
    ClockJumpGuard next = doubt.with(newer, TimeUnit.NANOSECONDS.toMillis(nanos()));
    if (next.exists() && !doubt.exists()) {
      failures.report(
          FAILURE_LABEL,
          "it waits, because this node's clock has leapt ahead, or the node was down for long. Check the time. A leap of up to a day counts after an hour. To confirm a larger one, stop the node, and delete the file 'clock' in its directory");
    } else if (!next.exists() && doubt.exists()) {
      failures.clear(FAILURE_LABEL);
    }
    state = new State(newer, next);
  }

  /** The time for {@link #lastRanAt} at the next start. It lacks a leap that is in doubt. */
  public long believedMs() {
    return state.doubt().believedMs() + TimeUnit.NANOSECONDS.toMillis(nanos());
  }

  public AgreedTime now() {
    State known = state;
    AgreedTime time = known.offsets().at(nanos(), System.currentTimeMillis());
    return new AgreedTime(
        time.earliestMs(), time.latestMs(), time.isKnown(), known.doubt().exists());
  }

  /**
   * Returns a timestamp from which a later expiry will be measured. It is the later of the local
   * and the agreed time, because a timestamp that is too early would make data expire early.
   */
  public long stampMs() {
    long ownMs = System.currentTimeMillis();
    return Math.max(ownMs, state.offsets().at(nanos(), ownMs).latestMs());
  }

  /** This node's own time, unless the cluster agrees that it is wrong. */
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
