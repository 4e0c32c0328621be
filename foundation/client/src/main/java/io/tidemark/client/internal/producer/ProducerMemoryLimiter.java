package io.tidemark.client.internal.producer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Enforces a producer's {@code buffer-memory} across all its topics. Each record reserves its size
 * when the application passes it to the producer, and releases that memory when its result is
 * delivered. Closing the producer can therefore wait for all records by waiting until nothing is
 * reserved. This class is thread-safe.
 */
public final class ProducerMemoryLimiter {
  private record Waiter(long bytes, CompletableFuture<Boolean> granted) {}

  /** Size of a cache line, as a number of longs; some processors use two lines together. */
  private static final int CACHE_LINE_LONGS = 16;

  private static final int RESERVED_INDEX = CACHE_LINE_LONGS;
  private static final int RELEASED_INDEX = 3 * CACHE_LINE_LONGS;

  private final long limit;

  /**
   * Total of reserved and of released bytes, each in its own cache line. Different threads update
   * them, and would slow each other down on a shared line.
   */
  private final AtomicLongArray totals = new AtomicLongArray(4 * CACHE_LINE_LONGS);

  /** The released total at its last read; never more than the actual total. */
  private volatile long cachedReleasedTotal;

  private final CompletableFuture<Void> drained = new CompletableFuture<>();

  /**
   * The reservations that wait for memory, in order of arrival. Access is synchronized on this
   * queue.
   */
  private final Deque<Waiter> waiters = new ArrayDeque<>();

  private volatile boolean hasWaiters;
  private volatile boolean closed;

  public ProducerMemoryLimiter(long limit) {
    this.limit = limit;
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
   * Reserves memory without waiting. Returns false if the buffer is full or closed, or if earlier
   * callers are waiting for memory.
   */
  public boolean tryReserve(long bytes) {
    if (hasWaiters || !tryAddReservation(bytes)) {
      return false;
    }
    if (closed) {
      // A concurrent close() may have missed this reservation, and reported an empty buffer.
      release(bytes);
      return false;
    }
    return true;
  }

  /**
   * Adds to the reserved total unless the buffer is closed or too full, regardless of any waiting
   * callers.
   */
  private boolean tryAddReservation(long bytes) {
    long before;
    do {
      before = totals.get(RESERVED_INDEX);
      if (closed || !hasRoom(before + bytes)) {
        return false;
      }
    } while (!totals.compareAndSet(RESERVED_INDEX, before, before + bytes));
    return true;
  }

  /**
   * Returns whether this reserved total is within the limit. It tries the cached released total
   * first, to avoid reading a cache line that other threads write.
   */
  private boolean hasRoom(long reservedTotal) {
    if (reservedTotal - cachedReleasedTotal <= limit) {
      return true;
    }
    long releasedTotal = totals.get(RELEASED_INDEX);
    cachedReleasedTotal = releasedTotal;
    return reservedTotal - releasedTotal <= limit;
  }

  /**
   * Reserves memory as soon as it is available. The stage completes with true on success, or with
   * false if the buffer is closed first.
   *
   * @param bytes not more than the buffer's limit
   */
  public CompletionStage<Boolean> reserve(long bytes) {
    if (tryReserve(bytes)) {
      return CompletableFuture.completedFuture(true);
    }
    Waiter waiter = new Waiter(bytes, new CompletableFuture<>());
    synchronized (waiters) {
      waiters.add(waiter);
      hasWaiters = true;
    }
    // Memory may have been released, or the buffer closed, before this waiter was in the queue.
    grantToWaiters();
    return waiter.granted();
  }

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
      while (!waiters.isEmpty()) {
        boolean isReserved = tryAddReservation(waiters.peek().bytes());
        if (!isReserved && !closed) {
          break;
        }
        CompletableFuture<Boolean> granted = waiters.poll().granted();
        completions.add(() -> granted.complete(isReserved));
      }
      hasWaiters = !waiters.isEmpty();
    }
    completions.forEach(Runnable::run);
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
