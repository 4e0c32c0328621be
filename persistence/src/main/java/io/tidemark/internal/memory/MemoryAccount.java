package io.tidemark.internal.memory;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** The bytes that one holder has of a {@code MemoryBudget}. Thread-safe, and it never waits. */
public final class MemoryAccount {
  /**
   * An owner may hold this many times what is still free (Choudhury and Hahne's dynamic threshold).
   * So the largest owner is refused first, and none can fill a pool for the others.
   */
  private static final int TIMES_FREE = 8;

  /** A use gets this fraction of its part even of a full pool, so that clients can still work. */
  private static final int ASSURED_FRACTION = 8;

  final MemoryCategory use;
  final String owner;
  private final AtomicLong ofOwner;
  private final MemoryPool pool;

  /** What its use may take of the pool; null for all. */
  private final MemoryPool part;

  private final Map<CapacityLimit, Double> reports = new ConcurrentHashMap<>();
  private final Consumer<MemoryAccount> onClose;
  private volatile long bytes;
  private boolean isClosed;

  MemoryAccount(
      MemoryCategory use,
      String owner,
      AtomicLong ofOwner,
      MemoryPool pool,
      MemoryPool part,
      Consumer<MemoryAccount> onClose) {
    this.use = use;
    this.owner = owner;
    this.ofOwner = ofOwner;
    this.pool = pool;
    this.part = part;
    this.onClose = onClose;
    narrowest().accounts().incrementAndGet();
  }

  /** Returns whether its owner may take this much more. It reserves nothing. */
  public boolean hasRoom(long more) {
    if (part == null) {
      return fits(pool, more);
    }
    return (part.used().get() + more) * ASSURED_FRACTION <= part.limit().getAsLong()
        || (fits(part, more) && fits(pool, more));
  }

  private boolean fits(MemoryPool into, long more) {
    return ofOwner.get() + more <= TIMES_FREE * (into.free() - more);
  }

  /** Returns whether over half of the pool, or of its use's part, is taken. */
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

  /** The same, but work of any size may run alone. */
  public boolean admits(long more) {
    return hasRoom(more) || pool.used().get() == 0;
  }

  /**
   * Returns whether this holder should give memory back. If all do so, the large ones end with
   * equal shares. A small one never has to. If its use has a part, other uses do not count.
   */
  public boolean isAboveShare() {
    MemoryPool of = narrowest();
    return bytes > TIMES_FREE * of.free()
        && bytes * TIMES_FREE * of.accounts().get() > of.limit().getAsLong();
  }

  private MemoryPool narrowest() {
    return part == null ? pool : part;
  }

  /** Counts also beyond the limit, since a replica must apply what is committed. */
  public synchronized void add(long change) {
    if (change != 0 && !isClosed) {
      bytes += change;
      ofOwner.addAndGet(change);
      pool.used().addAndGet(change);
      if (part != null) {
        part.used().addAndGet(change);
      }
    }
  }

  public synchronized void set(long held) {
    add(held - bytes);
  }

  public long bytes() {
    return bytes;
  }

  /** Of the whole pool, now. */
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
            ofOwner.get() >> 10,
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
