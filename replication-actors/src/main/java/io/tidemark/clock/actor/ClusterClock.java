package io.tidemark.clock.actor;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import io.tidemark.clock.AgreedTime;
import io.tidemark.clock.ClockOffsets;
import io.tidemark.clock.ClockSkew;

/** The agreed time of a node. Its broker sets it, and any thread may read it. */
public final class ClusterClock implements Extension {
  private static final ExtensionId<ClusterClock> ID =
      new ExtensionId<>() {
        @Override
        public ClusterClock createExtension(ActorSystem<?> system) {
          return new ClusterClock();
        }
      };

  private final long origin = System.nanoTime();
  private volatile ClockOffsets offsets = ClockOffsets.UNKNOWN;

  private ClusterClock() {}

  public static ClusterClock get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** The monotonic clock that the offsets refer to. */
  public long nanos() {
    return System.nanoTime() - origin;
  }

  public void set(ClockOffsets newer) {
    offsets = newer;
  }

  public AgreedTime now() {
    return offsets.at(nanos(), System.currentTimeMillis());
  }

  /** The time to store where a later expiry counts from it: too late is safe, too early is not. */
  public long stampMs() {
    long ownMs = System.currentTimeMillis();
    return Math.max(ownMs, offsets.at(nanos(), ownMs).latestMs());
  }

  public ClockSkew skew() {
    long ownMs = System.currentTimeMillis();
    return ClockSkew.of(ownMs, offsets.at(nanos(), ownMs));
  }
}
