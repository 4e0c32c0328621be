package io.tidemark.memory;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** The bytes that one holder has of a {@code MemoryBudget}. Thread-safe, and it never waits. */
public final class MemoryAccount {
  /**
   * An owner may hold this many times what is still free (Choudhury and Hahne's dynamic threshold).
   * So the largest owner is refused first, and none can fill a pool for the others.
   */
  private static final int TIMES_FREE = 8;

  final MemoryUse use;
  final String owner;
  private final AtomicLong ofOwner;
  private final MemoryPool pool;
  private final Consumer<MemoryAccount> onClose;
  private volatile long bytes;
  private boolean isClosed;

  MemoryAccount(
      MemoryUse use,
      String owner,
      AtomicLong ofOwner,
      MemoryPool pool,
      Consumer<MemoryAccount> onClose) {
    this.use = use;
    this.owner = owner;
    this.ofOwner = ofOwner;
    this.pool = pool;
    this.onClose = onClose;
    pool.accounts().incrementAndGet();
  }

  /** Returns whether its owner may take this much more. It reserves nothing. */
  public boolean hasRoom(long more) {
    return ofOwner.get() + more <= TIMES_FREE * (pool.free() - more);
  }

  /** The same, but work of any size may run alone. */
  public boolean admits(long more) {
    return hasRoom(more) || pool.used().get() == 0;
  }

  /**
   * Returns whether this holder should give memory back. If all do so, the large ones end with
   * equal shares. A small one never has to.
   */
  public boolean isAboveShare() {
    return bytes > TIMES_FREE * pool.free() && bytes * TIMES_FREE * pool.accounts().get() > limit();
  }

  /** Counts also beyond the limit, since a replica must apply what is committed. */
  public synchronized void add(long change) {
    if (change != 0 && !isClosed) {
      bytes += change;
      ofOwner.addAndGet(change);
      pool.used().addAndGet(change);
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
    return "the node has no memory for more %s: %s holds %d KiB, and all together %d of %d KiB. Raise tidemark.memory or the heap, or see docs/reference/limits.md"
        .formatted(use.label(), owner, ofOwner.get() >> 10, pool.used().get() >> 10, limit() >> 10);
  }

  /** Frees all. Later changes are ignored. */
  public void close() {
    synchronized (this) {
      set(0);
      pool.accounts().addAndGet(isClosed ? 0 : -1);
      isClosed = true;
    }
    onClose.accept(this);
  }
}
