package io.tidemark.client.internal.producer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Enforces a producer's {@code buffer-memory} across all its topics. Each record reserves its size
 * when the application passes it to the producer, and releases that memory when its result is
 * delivered. Closing the producer can therefore wait for all records by waiting until nothing is
 * reserved. This class is thread-safe.
 *
 * <p>Records for a missing topic or an unreachable leader stay until their delivery timeout, and
 * must not stop the other destinations meanwhile. A burst can fill the buffer long before such a
 * fault is known, so every destination has a share, which shrinks with the square of the free
 * memory. One destination can take about 78% of the buffer. After n destinations in a row have
 * taken their shares, about 1/(16n) is still free, whereas a share in proportion to the free memory
 * would let that rest shrink exponentially.
 */
public final class ProducerMemoryLimiter {
  private record Waiter(long bytes, CompletableFuture<Boolean> granted) {}

  /** The memory of one destination's records that have no result yet. */
  public final class Account {
    /** Whether the records count towards the pool of the destinations without a leader. */
    private final boolean isPooled;

    private volatile boolean hasLeader;
    private final AtomicLong bytes = new AtomicLong();

    /** Whether callers are waiting for memory for this destination. */
    private volatile boolean isAwaited;

    private Account(boolean hasLeader) {
      this.isPooled = !hasLeader;
      this.hasLeader = hasLeader;
    }

    boolean hasLeader() {
      return hasLeader;
    }

    /** Sets whether the destination has a leader, which frees its waiting callers from the pool. */
    void setHasLeader(boolean value) {
      hasLeader = value;
      if (value && isAwaited) {
        grantToWaiters();
      }
    }

    private void charge(long amount) {
      bytes.addAndGet(amount);
      if (isPooled) {
        leaderlessBytes.addAndGet(amount);
      }
    }

    /** Lowers the account. Waiting callers notice that when the memory is released. */
    public void credit(long amount) {
      charge(-amount);
    }
  }

  /** A destination's share of a pool is this factor times the square of the pool's free part. */
  private static final int SHARE_FACTOR = 16;

  /** The factor for a destination without a leader, whose records may never be written. */
  private static final int LEADERLESS_SHARE_FACTOR = 4;

  /** Size of a cache line, as a number of longs; some processors use two lines together. */
  private static final int CACHE_LINE_LONGS = 16;

  private static final int RESERVED_INDEX = CACHE_LINE_LONGS;
  private static final int RELEASED_INDEX = 3 * CACHE_LINE_LONGS;

  private final long limit;
  private final boolean hasShares;

  /**
   * Three quarters of the limit. Up to this use of the buffer, no destination with a leader can
   * have exceeded its share. It is also the pool for all destinations without a known leader,
   * because wrong topic names or an outage can create any number of them.
   */
  private final long threeQuarters;

  private final AtomicLong leaderlessBytes = new AtomicLong();

  /**
   * Total of reserved and of released bytes, each in its own cache line. Different threads update
   * them, and would slow each other down on a shared line.
   */
  private final AtomicLongArray totals = new AtomicLongArray(4 * CACHE_LINE_LONGS);

  /** The released total at its last read; never more than the actual total. */
  private volatile long cachedReleasedTotal;

  private final CompletableFuture<Void> drained = new CompletableFuture<>();

  /**
   * Each destination's reservations that wait for memory, in order of arrival. Access is
   * synchronized on this map.
   */
  private final Map<Account, Deque<Waiter>> waiters = new LinkedHashMap<>();

  private volatile boolean hasWaiters;
  private volatile boolean closed;

  /**
   * Creates an empty buffer.
   *
   * @param hasShares false if one destination may use the whole buffer
   */
  public ProducerMemoryLimiter(long limit, boolean hasShares) {
    this.limit = limit;
    this.hasShares = hasShares;
    this.threeQuarters = limit / 4 * 3;
  }

  /**
   * Creates the account of a destination.
   *
   * @param hasLeader false for records that arrive while no leader is known, as for a missing topic
   */
  public Account newAccount(boolean hasLeader) {
    return new Account(hasLeader);
  }

  public long limit() {
    return limit;
  }

  long usedBytes() {
    // In the other order, a reservation that is made and released between the two reads would count
    // only as released, and the buffer could look empty while it still has records.
    long releasedTotal = totals.get(RELEASED_INDEX);
    return totals.get(RESERVED_INDEX) - releasedTotal;
  }

  public boolean isClosed() {
    return closed;
  }

  /**
   * Reserves memory without waiting. Returns false if the buffer or the destination's share is
   * full, if the buffer is closed, or if earlier callers are waiting for that destination.
   */
  public boolean tryReserve(Account account, long bytes) {
    if (account.isAwaited || !tryAddReservation(account, bytes)) {
      return false;
    }
    if (closed) {
      // A concurrent close() may have missed this reservation, and reported an empty buffer.
      account.credit(bytes);
      release(bytes);
      return false;
    }
    return true;
  }

  /**
   * Adds to the reserved total unless the buffer is closed or too full, regardless of any waiting
   * callers.
   */
  private boolean tryAddReservation(Account account, long bytes) {
    long before;
    do {
      before = totals.get(RESERVED_INDEX);
      if (closed || !hasRoom(account, before, bytes)) {
        return false;
      }
    } while (!totals.compareAndSet(RESERVED_INDEX, before, before + bytes));
    account.charge(bytes);
    return true;
  }

  /**
   * Returns whether the destination may add to this reserved total. It tries the cached released
   * total first, to avoid reading a cache line that other threads write.
   */
  private boolean hasRoom(Account account, long reservedTotal, long bytes) {
    if (account.hasLeader && reservedTotal + bytes - cachedReleasedTotal <= threeQuarters) {
      return true;
    }
    long releasedTotal = totals.get(RELEASED_INDEX);
    cachedReleasedTotal = releasedTotal;
    long free = limit - (reservedTotal - releasedTotal);
    return bytes <= free && (!hasShares || isWithinShare(account, free));
  }

  /**
   * Returns whether a destination may add a record. The new record does not count, so that a record
   * that is larger than the share is not rejected forever.
   */
  private boolean isWithinShare(Account account, long free) {
    long held = account.bytes.get();
    if (account.hasLeader) {
      return held <= shareOf(limit, free, SHARE_FACTOR);
    }
    long freeInPool = Math.min(free, threeQuarters - leaderlessBytes.get());
    return freeInPool > 0 && held <= shareOf(threeQuarters, freeInPool, LEADERLESS_SHARE_FACTOR);
  }

  private static double shareOf(long pool, long free, int factor) {
    return (double) factor * free * free / pool;
  }

  /**
   * Reserves memory as soon as it is available. The stage completes with true on success, or with
   * false if the buffer is closed first.
   *
   * @param bytes not more than the buffer's limit
   */
  public CompletionStage<Boolean> reserve(Account account, long bytes) {
    if (tryReserve(account, bytes)) {
      return CompletableFuture.completedFuture(true);
    }
    Waiter waiter = new Waiter(bytes, new CompletableFuture<>());
    synchronized (waiters) {
      waiters.computeIfAbsent(account, it -> new ArrayDeque<>()).add(waiter);
      account.isAwaited = true;
      hasWaiters = true;
    }
    // Memory may have been released, or the buffer closed, before this waiter was in the queue.
    grantToWaiters();
    return waiter.granted();
  }

  /** Frees memory whose account has been credited. */
  public void release(long bytes) {
    long releasedTotal = totals.addAndGet(RELEASED_INDEX, bytes);
    if (hasWaiters) {
      grantToWaiters();
    }
    if (closed && releasedTotal == totals.get(RESERVED_INDEX)) {
      drained.complete(null);
    }
  }

  /**
   * Reserves memory for the waiting callers in order, as far as it lasts, or rejects them if the
   * buffer is closed. Their futures are completed outside the lock.
   */
  private void grantToWaiters() {
    List<Runnable> completions = new ArrayList<>();
    synchronized (waiters) {
      waiters.forEach((account, queue) -> grantInOrder(account, queue, completions));
      waiters.values().removeIf(Deque::isEmpty);
      hasWaiters = !waiters.isEmpty();
    }
    completions.forEach(Runnable::run);
  }

  /** Serves one destination's waiting callers, up to the first for which there is no room. */
  private void grantInOrder(Account account, Deque<Waiter> queue, List<Runnable> completions) {
    while (!queue.isEmpty()) {
      boolean isReserved = tryAddReservation(account, queue.getFirst().bytes());
      if (!isReserved && !closed) {
        return;
      }
      CompletableFuture<Boolean> granted = queue.removeFirst().granted();
      completions.add(() -> granted.complete(isReserved));
    }
    account.isAwaited = false;
  }

  /** Rejects further reservations. Completes when all reserved memory is released. */
  public CompletionStage<Void> close() {
    // With the lock, so that no waiter is granted memory after the buffer was found empty.
    synchronized (waiters) {
      closed = true;
    }
    grantToWaiters();
    if (usedBytes() == 0) {
      drained.complete(null);
    }
    return drained;
  }
}
