package io.tidemark.internal.replica.actor;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.archive.format.ArchivedObject;
import io.tidemark.internal.log.compaction.CleanerSizes;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.replication.throttle.CatchUpScheduler;
import io.tidemark.internal.replication.throttle.CleanerPermit;
import io.tidemark.internal.replication.throttle.FetchRetryPacer;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.replication.throttle.TokenBucket;

/**
 * Provides a thread-safe {@link ReplicationThrottle}, the set of node-wide limits on background
 * work such as followers catching up and log compaction. The limiters have no locks of their own,
 * but all replica actors of a node share them and run on different threads.
 */
public final class ThreadSafeThrottle {
  private ThreadSafeThrottle() {}

  /**
   * Creates a thread-safe {@link ReplicationThrottle#at(long, int)} whose restores and compaction
   * are sized to the memory budget.
   */
  public static ReplicationThrottle at(long bytesPerSecond, int processors, MemoryBudget memory) {
    ReplicationThrottle locked =
        ReplicationThrottle.at(bytesPerSecond, processors, LockedBucket::new, LockedScheduler::new);
    return new ReplicationThrottle(
        locked.toFollowers(),
        locked.fromLeaders(),
        locked.turns(),
        locked.nearTurns(),
        new Restores(memory.open(MemoryCategory.ARCHIVE, "restores")),
        new LockedTurn(memory.open(MemoryCategory.COMPACTION, "cleaner")),
        locked.moves(),
        new LockedPacer());
  }

  private static final class Restores extends CatchUpScheduler {
    /** The memory of one restoring replica, which downloads one range while it writes another. */
    private static final long TURN_BYTES = 2L * ArchivedObject.RANGE_BYTES;

    private final MemoryAccount memory;

    Restores(MemoryAccount memory) {
      super(
          (int) Math.max(1, Math.min(ReplicationThrottle.MAX_TURNS, memory.limit() / TURN_BYTES)));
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

  private static final class LockedPacer extends FetchRetryPacer {
    @Override
    public synchronized long reserve(int broker, long earliest) {
      return super.reserve(broker, earliest);
    }
  }

  private static final class LockedTurn extends CleanerPermit {
    private final MemoryAccount memory;
    private @Nullable Object holder;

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
        memory.set((long) sizes().map() + sizes().replacedRecords());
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
