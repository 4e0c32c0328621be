package io.tidemark.internal.memory;

import org.jspecify.annotations.Nullable;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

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
  private static final int TIMES_FREE = 8;

  /**
   * A category with its own limit may use an eighth of that limit even if the pool is full, so that
   * clients can still work.
   */
  private static final int ASSURED_FRACTION = 8;

  final MemoryCategory use;
  final String owner;
  private final AtomicLong ownerBytes;
  private final MemoryPool pool;

  /** The category's own limit within the pool; null if it may use the whole pool. */
  private final @Nullable MemoryPool categoryPool;

  private final Map<CapacityLimit, Double> reports = new ConcurrentHashMap<>();
  private final Consumer<MemoryAccount> onClose;
  private volatile long bytes;
  private boolean isClosed;

  MemoryAccount(
      MemoryCategory use,
      String owner,
      AtomicLong ownerBytes,
      MemoryPool pool,
      @Nullable MemoryPool categoryPool,
      Consumer<MemoryAccount> onClose) {
    this.use = use;
    this.owner = owner;
    this.ownerBytes = ownerBytes;
    this.pool = pool;
    this.categoryPool = categoryPool;
    this.onClose = onClose;
    narrowest().accounts().incrementAndGet();
  }

  /** Returns whether the account's owner may take this many more bytes, without reserving them. */
  public boolean hasRoom(long more) {
    if (categoryPool == null) {
      return fits(pool, more);
    }
    return (categoryPool.used().get() + more) * ASSURED_FRACTION <= categoryPool.limit().getAsLong()
        || (fits(categoryPool, more) && fits(pool, more));
  }

  /** Returns whether the owner would stay within its share of the pool after taking this many more bytes. */
  private boolean fits(MemoryPool into, long more) {
    return ownerBytes.get() + more <= TIMES_FREE * (into.free() - more);
  }

  /** Returns whether over half of the pool, or of the category's own limit, is taken. */
  public boolean isScarce() {
    return pool.usedRatio() > 0.5 || narrowest().usedRatio() > 0.5;
  }

  /**
   * Reports, for metrics, what fraction of a capacity limit this component uses, from 0 to 1. The
   * value stands until it is replaced or the account is closed.
   */
  public void report(CapacityLimit limit, double ratio) {
    reports.put(limit, ratio);
  }

  double reported(CapacityLimit limit) {
    return reports.getOrDefault(limit, 0.0);
  }

  /** Returns whether there is room for the bytes ({@link #hasRoom}) or the pool is empty. An empty pool admits any size, so that oversized work is not rejected forever. */
  public boolean admits(long more) {
    return hasRoom(more) || pool.used().get() == 0;
  }

  /**
   * Returns whether this account should release memory. If all accounts comply, the large ones end
   * up with equal shares, and a small one never has to release any. For a category with its own
   * limit, only that limit is considered.
   */
  public boolean isAboveShare() {
    MemoryPool limiting = narrowest();
    return bytes > TIMES_FREE * limiting.free()
        && bytes * TIMES_FREE * limiting.accounts().get() > limiting.limit().getAsLong();
  }

  /** Returns the category's own pool if it has a limit of its own, and otherwise the shared pool. */
  private MemoryPool narrowest() {
    return categoryPool == null ? pool : categoryPool;
  }

  /**
   * Changes the number of bytes in use. This succeeds even beyond the limit, because a replica must
   * apply what is committed.
   */
  public synchronized void add(long change) {
    if (change != 0 && !isClosed) {
      bytes += change;
      ownerBytes.addAndGet(change);
      pool.used().addAndGet(change);
      if (categoryPool != null) {
        categoryPool.used().addAndGet(change);
      }
    }
  }

  /** Sets the number of bytes that this account has in use, even if that exceeds the limit. */
  public synchronized void set(long held) {
    add(held - bytes);
  }

  public long bytes() {
    return bytes;
  }

  /** Returns the current limit of the whole pool, in bytes. */
  public long limit() {
    return pool.limit().getAsLong();
  }

  /** Returns an error message that explains why there is no room, and what to do. */
  public String refusal() {
    MemoryPool full = narrowest().free() < pool.free() ? narrowest() : pool;
    return "the node has no memory for more %s: %s holds %s KiB, and all together %s of %s KiB. Raise tidemark.memory or the heap, or see docs/reference/limits.md"
        .formatted(
            use.label(),
            owner,
            ownerBytes.get() >> 10,
            full.used().get() >> 10,
            full.limit().getAsLong() >> 10);
  }

  /** Releases all of the account's bytes. Later changes are ignored. */
  public void close() {
    synchronized (this) {
      set(0);
      if (!isClosed) { narrowest().accounts().decrementAndGet(); }
      isClosed = true;
    }
    onClose.accept(this);
  }
}
