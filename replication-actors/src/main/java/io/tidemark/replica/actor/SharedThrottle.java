package io.tidemark.replica.actor;

import io.tidemark.archive.ArchivedObject;
import io.tidemark.log.compaction.CleanerSizes;
import io.tidemark.memory.MemoryAccount;
import io.tidemark.memory.MemoryBudget;
import io.tidemark.memory.MemoryUse;
import io.tidemark.replication.CatchUpScheduler;
import io.tidemark.replication.CleanerTurn;
import io.tidemark.replication.RetryPacer;
import io.tidemark.replication.Throttle;
import io.tidemark.replication.TokenBucket;

/** Adds locks to a {@link Throttle}, because the replicas of a node run on several threads. */
public final class SharedThrottle {
  private SharedThrottle() {}

  /** A thread-safe {@link Throttle#at(long, int)} that fits into the memory. */
  public static Throttle at(long bytesPerSecond, int processors, MemoryBudget memory) {
    Throttle locked =
        Throttle.at(bytesPerSecond, processors, LockedBucket::new, LockedScheduler::new);
    return new Throttle(
        locked.toFollowers(),
        locked.fromLeaders(),
        locked.turns(),
        locked.nearTurns(),
        new Restores(memory.open(MemoryUse.ARCHIVE, "restores")),
        new LockedTurn(memory.open(MemoryUse.COMPACTION, "cleaner")),
        locked.moves(),
        new LockedPacer());
  }

  private static final class Restores extends CatchUpScheduler {
    /** One range is read while another one is written. */
    private static final long TURN_BYTES = 2L * ArchivedObject.RANGE_BYTES;

    private final MemoryAccount memory;

    Restores(MemoryAccount memory) {
      super((int) Math.max(1, Math.min(Throttle.MAX_TURNS, memory.limit() / TURN_BYTES)));
      this.memory = memory;
    }

    @Override
    public synchronized long opensAt(Object who, long now) {
      long at = super.opensAt(who, now);
      memory.set(turns() * TURN_BYTES);
      return at;
    }

    @Override
    public synchronized void leave(Object who) {
      super.leave(who);
      memory.set(turns() * TURN_BYTES);
    }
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
    private final MemoryAccount memory;
    private Object holder;

    LockedTurn(MemoryAccount memory) {
      super(CleanerSizes.DEFAULT);
      this.memory = memory;
    }

    @Override
    public CleanerSizes sizes() {
      return super.sizes().within(memory.limit());
    }

    @Override
    public synchronized long await(Object who) {
      long pause = super.await(who);
      if (pause == 0) {
        holder = who;
        memory.set((long) sizes().map() + sizes().marks());
      }
      return pause;
    }

    @Override
    public synchronized void leave(Object who) {
      super.leave(who);
      if (who.equals(holder)) {
        holder = null;
        memory.set(0);
      }
    }
  }
}
