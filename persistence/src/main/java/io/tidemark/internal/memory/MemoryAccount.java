package io.tidemark.internal.memory;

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
   * An owner may hold this many times what is still free (Choudhury and Hahne's dynamic threshold).
   * So the largest owner is refused first, and none can fill a pool for the others.
   */
  private static final int TIMES_FREE = 8;

  /**
   * A category with its own limit gets this fraction of that limit even if the pool is full, so
   * that clients can still work.
   */
  private static final int ASSURED_FRACTION = 8;

  final MemoryCategory use;
  final String owner;
  private final AtomicLong ownerBytes;
  private final MemoryPool pool;

  /** The category's own limit within the pool; null if it may use the whole pool. */
  private final MemoryPool categoryPool;

  private final Map<CapacityLimit, Double> reports = new ConcurrentHashMap<>();
  private final Consumer<MemoryAccount> onClose;
  private volatile long bytes;
  private boolean isClosed;

  MemoryAccount(
      MemoryCategory use,
      String owner,
      AtomicLong ownerBytes,
      MemoryPool pool,
      MemoryPool categoryPool,
      Consumer<MemoryAccount> onClose) {
    this.use = use;
    this.owner = owner;
    this.ownerBytes = ownerBytes;
    this.pool = pool;
    this.categoryPool = categoryPool;
    this.onClose = onClose;
    narrowest().accounts().incrementAndGet();
  }

  /** Returns whether its owner may take this much more. It reserves nothing. */
  public boolean hasRoom(long more) {
    if (categoryPool == null) {
      return fits(pool, more);
    }
    return (categoryPool.used().get() + more) * ASSURED_FRACTION <= categoryPool.limit().getAsLong()
        || (fits(categoryPool, more) && fits(pool, more));
  }

  private boolean fits(MemoryPool into, long more) {
    return ownerBytes.get() + more <= TIMES_FREE * (into.free() - more);
  }

  /** Returns whether over half of the pool, or of the category's own limit, is taken. */
  public boolean isScarce() {
    return pool.usedRatio() > 0.5 || narrowest().usedRatio() > 0.5;
  }

  /** Says how much of a limit this holder uses, from 0 to 1. It counts until the account closes. */
  public void report(CapacityLimit limit, double ratio) {
    reports.put(limit, ratio);
  }

  double reported(CapacityLimit limit) {
    return reports.getOrDefault(limit, 0.0);
  }

  /**
   * Like {@link #hasRoom}, but an empty pool admits any size, so that oversized work is not refused
   * forever.
   */
  public boolean admits(long more) {
    return hasRoom(more) || pool.used().get() == 0;
  }

  /**
   * Returns whether this holder should give memory back. If all do so, the large ones end with
   * equal shares. A small one never has to. If its category has its own limit, other categories do
   * not count.
   */
  public boolean isAboveShare() {
    MemoryPool limiting = narrowest();
    return bytes > TIMES_FREE * limiting.free()
        && bytes * TIMES_FREE * limiting.accounts().get() > limiting.limit().getAsLong();
  }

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

  public synchronized void set(long held) {
    add(held - bytes);
  }

  public long bytes() {
    return bytes;
  }

  /** The current limit of the whole pool, in bytes. */
  public long limit() {
    return pool.limit().getAsLong();
  }

  /** Says why there is no room, and what to do. */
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

  /** Frees all. Later changes are ignored. */
  public void close() {
    synchronized (this) {
      set(0);
      narrowest().accounts().addAndGet(isClosed ? 0 : -1);
      isClosed = true;
    }
    onClose.accept(this);
  }
}
