package io.tidemark.internal.partition.actor;

import io.tidemark.internal.log.compaction.CompactionSizes;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.throttle.CatchUpScheduler;
import io.tidemark.internal.replication.throttle.CompactionPermit;
import io.tidemark.internal.replication.throttle.FetchRetryPacer;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.replication.throttle.TokenBucket;
import org.jspecify.annotations.Nullable;

/**
 * Provides a thread-safe {@link ReplicationThrottle}, the set of node-wide limits on background
 * work such as followers catching up and log compaction. The limiters have no locks of their own,
 * but all replica actors of a node share them and run on different threads.
 */
public final class ThreadSafeThrottle {
  private ThreadSafeThrottle() {}

  /**
   * Creates a thread-safe {@link ReplicationThrottle#create(long, int)} whose restores and
   * compaction are sized to the memory budget.
   */
  public static ReplicationThrottle create(
      long bytesPerSecond, int processors, MemoryBudget memory) {
    ReplicationThrottle locked =
        ReplicationThrottle.create(
            bytesPerSecond, processors, LockedBucket::new, LockedScheduler::new);
    return new ReplicationThrottle(
        locked.toFollowers(),
        locked.fromLeaders(),
        locked.largeLagTurns(),
        locked.smallLagTurns(),
        RestoreScheduler.forLargePartitions(memory),
        RestoreScheduler.forSmallPartitions(memory),
        new LockedPermit(memory.open(MemoryCategory.COMPACTION, "cleaner")),
        locked.reassignments(),
        new LockedPacer());
  }

  /**
   * Gives restoring replicas as many turns as their memory pool allows, and charges the turns to
   * it. With few turns, the store's latency would set the speed of a restore of many partitions.
   * Small turns therefore get up to a quarter of the pool, and large turns the rest.
   */
  private static final class RestoreScheduler extends CatchUpScheduler {
    /** The memory of one restoring replica, which downloads one range while it writes another. */
    private static final long LARGE_TURN_BYTES = 2L * ReplicaEffect.ReadBackup.RANGE_BYTES;

    /** The memory of a small partition's download, and of the copy that is written to the log. */
    private static final long SMALL_TURN_BYTES =
        2L * ReplicaEffect.ReadBackup.SMALL_PARTITION_BYTES;

    private static final int MAX_LARGE_TURNS = 64;
    private static final int MAX_SMALL_TURNS = 128;

    private final MemoryAccount memory;
    private final long turnBytes;

    private RestoreScheduler(MemoryBudget budget, int turns, long turnBytes) {
      super(turns);
      this.memory = budget.open(MemoryCategory.ARCHIVE, "restores");
      this.turnBytes = turnBytes;
    }

    static RestoreScheduler forLargePartitions(MemoryBudget budget) {
      long bytes = budget.limit(MemoryCategory.ARCHIVE) - smallTurns(budget) * SMALL_TURN_BYTES;
      int turns = Math.clamp(bytes / LARGE_TURN_BYTES, 1, MAX_LARGE_TURNS);
      return new RestoreScheduler(budget, turns, LARGE_TURN_BYTES);
    }

    static RestoreScheduler forSmallPartitions(MemoryBudget budget) {
      return new RestoreScheduler(budget, smallTurns(budget), SMALL_TURN_BYTES);
    }

    private static int smallTurns(MemoryBudget budget) {
      long bytes = budget.limit(MemoryCategory.ARCHIVE) / 4;
      return Math.clamp(bytes / SMALL_TURN_BYTES, 1, MAX_SMALL_TURNS);
    }

    @Override
    public synchronized long requestTurn(Object replica, long now) {
      long turnAtNanos = super.requestTurn(replica, now);
      memory.set(activeTurns() * turnBytes);
      return turnAtNanos;
    }

    @Override
    public synchronized void releaseTurn(Object replica) {
      super.releaseTurn(replica);
      memory.set(activeTurns() * turnBytes);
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
    public synchronized void consume(long bytes, long now) {
      super.consume(bytes, now);
    }

    @Override
    public synchronized long availableAtNanos(long now) {
      return super.availableAtNanos(now);
    }
  }

  private static final class LockedScheduler extends CatchUpScheduler {
    LockedScheduler(int maxTurns) {
      super(maxTurns);
    }

    @Override
    public synchronized long requestTurn(Object replica, long now) {
      return super.requestTurn(replica, now);
    }

    @Override
    public synchronized void releaseTurn(Object replica) {
      super.releaseTurn(replica);
    }
  }

  private static final class LockedPacer extends FetchRetryPacer {
    @Override
    public synchronized long reserve(int broker, long now) {
      return super.reserve(broker, now);
    }
  }

  private static final class LockedPermit extends CompactionPermit {
    private final MemoryAccount memory;
    private @Nullable Object holder;

    LockedPermit(MemoryAccount memory) {
      super(CompactionSizes.DEFAULT);
      this.memory = memory;
    }

    @Override
    public CompactionSizes sizes() {
      return super.sizes().limitedTo(memory.limit());
    }

    @Override
    public synchronized boolean tryAcquire(Object replica, Runnable wakeUp) {
      boolean isHolder = super.tryAcquire(replica, wakeUp);
      if (isHolder) {
        holder = replica;
        memory.set((long) sizes().keyMapBytes() + sizes().replacedRecordsBytes());
      }
      return isHolder;
    }

    @Override
    public synchronized void release(Object replica) {
      super.release(replica);
      if (replica.equals(holder)) {
        holder = null;
        memory.set(0);
      }
    }
  }
}
