package io.tidemark.internal.memory;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the heap that one component, such as a partition's cache, uses of the node's {@code
 * MemoryBudget}, and tells the component whether it may take more or should release some.
 *
 * <p>Each account draws on a shared pool and has an owner, such as a topic. As a rule, an owner's
 * accounts together may take at most 8/9 of what the other owners leave, so that one topic cannot
 * exhaust the pool. The limit is advisory: {@link #add} always succeeds. This class is thread-safe,
 * and never waits for memory.
 */
public final class MemoryAccount {
  /**
   * An owner may hold this multiple of the pool's free memory (Choudhury and Hahne's dynamic
   * threshold). The largest owner is thus rejected first, and no owner can exhaust the pool.
   */
  private static final int FREE_MEMORY_MULTIPLE = 8;

  /**
   * A category with its own limit may use an eighth of that limit even if the pool is full, so that
   * clients can still work.
   */
  private static final int GUARANTEED_SHARE_DIVISOR = 8;

  final MemoryCategory category;
  final String owner;
  private final AtomicLong ownerBytes;
  private final MemoryPool pool;

  /** The category's own limit within the pool; null if it may use the whole pool. */
  private final @Nullable MemoryPool categoryPool;

  private final Map<CapacityLimit, Double> usedRatios = new ConcurrentHashMap<>();
  private final Consumer<MemoryAccount> onClose;
  private volatile long bytes;
  private boolean isClosed;

  MemoryAccount(
      MemoryCategory category,
      String owner,
      AtomicLong ownerBytes,
      MemoryPool pool,
      @Nullable MemoryPool categoryPool,
      Consumer<MemoryAccount> onClose) {
    this.category = category;
    this.owner = owner;
    this.ownerBytes = ownerBytes;
    this.pool = pool;
    this.categoryPool = categoryPool;
    this.onClose = onClose;
    limitingPool().accountCount().incrementAndGet();
  }

  /** Returns whether the account's owner may take this many more bytes, without reserving them. */
  public boolean hasRoom(long extraBytes) {
    if (categoryPool == null) {
      return fits(pool, extraBytes);
    }
    return (categoryPool.usedBytes().get() + extraBytes) * GUARANTEED_SHARE_DIVISOR
            <= categoryPool.limit().getAsLong()
        || (fits(categoryPool, extraBytes) && fits(pool, extraBytes));
  }

  /**
   * Returns whether the owner would stay within its share of the pool after taking this many more
   * bytes.
   */
  private boolean fits(MemoryPool targetPool, long extraBytes) {
    return ownerBytes.get() + extraBytes
        <= FREE_MEMORY_MULTIPLE * (targetPool.freeBytes() - extraBytes);
  }

  /** Returns whether over half of the pool, or of the category's own limit, is taken. */
  public boolean isScarce() {
    return pool.usedRatio() > 0.5 || limitingPool().usedRatio() > 0.5;
  }

  /**
   * Reports, for metrics, what fraction of a capacity limit this component uses, from 0 to 1. The
   * value stands until it is replaced or the account is closed.
   */
  public void report(CapacityLimit limit, double ratio) {
    usedRatios.put(limit, ratio);
  }

  double reportedRatio(CapacityLimit limit) {
    return usedRatios.getOrDefault(limit, 0.0);
  }

  /**
   * Returns whether there is room for the bytes ({@link #hasRoom}) or the pool is empty. An empty
   * pool admits any size, so that oversized work is not rejected forever.
   */
  public boolean admits(long extraBytes) {
    return hasRoom(extraBytes) || pool.usedBytes().get() == 0;
  }

  /**
   * Returns whether this account should release memory. If all accounts comply, the large ones end
   * up with equal shares, and a small one never has to release any. For a category with its own
   * limit, only that limit is considered.
   */
  public boolean isAboveShare() {
    MemoryPool limiting = limitingPool();
    return bytes > FREE_MEMORY_MULTIPLE * limiting.freeBytes()
        && bytes * FREE_MEMORY_MULTIPLE * limiting.accountCount().get()
            > limiting.limit().getAsLong();
  }

  /**
   * Returns the category's own pool if it has a limit of its own, and otherwise the shared pool.
   */
  private MemoryPool limitingPool() {
    return categoryPool == null ? pool : categoryPool;
  }

  /**
   * Changes the number of bytes in use. This succeeds even beyond the limit, because a replica must
   * apply what is committed.
   */
  public synchronized void add(long deltaBytes) {
    if (deltaBytes != 0 && !isClosed) {
      bytes += deltaBytes;
      ownerBytes.addAndGet(deltaBytes);
      pool.usedBytes().addAndGet(deltaBytes);
      if (categoryPool != null) {
        categoryPool.usedBytes().addAndGet(deltaBytes);
      }
    }
  }

  /** Sets the number of bytes that this account has in use, even if that exceeds the limit. */
  public synchronized void set(long usedBytes) {
    add(usedBytes - bytes);
  }

  public long bytes() {
    return bytes;
  }

  /** Returns the current limit of the whole pool, in bytes. */
  public long limit() {
    return pool.limit().getAsLong();
  }

  /** Returns an error message that explains why there is no room, and what to do. */
  public String rejectionMessage() {
    MemoryPool fullestPool = limitingPool().freeBytes() < pool.freeBytes() ? limitingPool() : pool;
    return "the node has no memory for more %s: %s holds %s KiB, and all together %s of %s KiB. Raise tidemark.memory or the heap, or see docs/limits.md"
        .formatted(
            category.label(),
            owner,
            ownerBytes.get() >> 10,
            fullestPool.usedBytes().get() >> 10,
            fullestPool.limit().getAsLong() >> 10);
  }

  /** Releases all of the account's bytes. Later changes are ignored. */
  public void close() {
    synchronized (this) {
      set(0);
      if (!isClosed) {
        limitingPool().accountCount().decrementAndGet();
      }
      isClosed = true;
    }
    onClose.accept(this);
  }
}
