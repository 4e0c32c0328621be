package io.tidemark.replica.actor;

import io.tidemark.log.compaction.CleanerSizes;
import io.tidemark.replication.CatchUpScheduler;
import io.tidemark.replication.CleanerTurn;
import io.tidemark.replication.RetryPacer;
import io.tidemark.replication.Throttle;
import io.tidemark.replication.TokenBucket;

/** Adds locks to a {@link Throttle}, because the replicas of a node run on several threads. */
public final class SharedThrottle {
  private SharedThrottle() {}

  /** A thread-safe {@link Throttle#at(long, int)}. */
  public static Throttle at(long bytesPerSecond, int processors) {
    return Throttle.at(bytesPerSecond, processors, LockedBucket::new, LockedScheduler::new)
        .with(new LockedTurn())
        .with(new LockedPacer());
  }

  private static final class LockedBucket extends TokenBucket {
    LockedBucket(long bytesPerSecond) {
      super(bytesPerSecond);
    }

    @Override
    public synchronized void setRate(long bytesPerSecond) {
      super.setRate(bytesPerSecond);
    }

    @Override
    public synchronized void take(long bytes, long now) {
      super.take(bytes, now);
    }

    @Override
    public synchronized long opensAt(long now) {
      return super.opensAt(now);
    }
  }

  private static final class LockedScheduler extends CatchUpScheduler {
    LockedScheduler(int atOnce) {
      super(atOnce);
    }

    @Override
    public synchronized long opensAt(Object who, long now) {
      return super.opensAt(who, now);
    }

    @Override
    public synchronized void leave(Object who) {
      super.leave(who);
    }
  }

  private static final class LockedPacer extends RetryPacer {
    @Override
    public synchronized long reserve(int broker, long earliest) {
      return super.reserve(broker, earliest);
    }
  }

  private static final class LockedTurn extends CleanerTurn {
    LockedTurn() {
      super(CleanerSizes.DEFAULT);
    }

    @Override
    public synchronized long await(Object who) {
      return super.await(who);
    }

    @Override
    public synchronized void leave(Object who) {
      super.leave(who);
    }
  }
}
