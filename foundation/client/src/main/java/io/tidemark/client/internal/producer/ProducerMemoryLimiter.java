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
  private static final int LINE = 16;

  private static final int RESERVED = LINE;
  private static final int RELEASED = 3 * LINE;

  private final long limit;

  /**
   * Total of reserved and of released bytes, each in its own cache line. Different threads update
   * them, and would slow each other down on a shared line.
   */
  private final AtomicLongArray counts = new AtomicLongArray(4 * LINE);

  /** The released total at its last read; never more than the actual total. */
  private volatile long releasedBefore;

  private final CompletableFuture<Void> empty = new CompletableFuture<>();

  /** The reservations that wait for memory, in order of arrival. Access is synchronized on this queue. */
  private final Deque<Waiter> waiters = new ArrayDeque<>();

  private volatile boolean anyWaits;
  private volatile boolean closed;

  public ProducerMemoryLimiter(long limit) {
    this.limit = limit;
  }

  public long limit() {
    return limit;
  }

  long used() {
    // In the other order, a reservation that is made and released between the two reads would count
    // only as released, and the buffer could look empty while it still has records.
    long released = counts.get(RELEASED);
    return counts.get(RESERVED) - released;
  }

  public boolean isClosed() {
    return closed;
  }

  /** Reserves memory without waiting. Returns false if the buffer is full or closed, or if earlier callers are waiting for memory. */
  public boolean tryReserve(long bytes) {
    if (anyWaits || !take(bytes)) {
      return false;
    }
    if (closed) {
      // A concurrent close() may have missed this reservation, and reported an empty buffer.
      release(bytes);
      return false;
    }
    return true;
  }

  /** Adds to the reserved total unless the buffer is closed or too full, regardless of any waiting callers. */
  private boolean take(long bytes) {
    long before;
    do {
      before = counts.get(RESERVED);
      if (closed || !hasRoom(before + bytes)) {
        return false;
      }
    } while (!counts.compareAndSet(RESERVED, before, before + bytes));
    return true;
  }

  /** Returns whether this reserved total is within the limit. It tries the cached released total first, to avoid reading a cache line that other threads write. */
  private boolean hasRoom(long reserved) {
    if (reserved - releasedBefore <= limit) {
      return true;
    }
    long released = counts.get(RELEASED);
    releasedBefore = released;
    return reserved - released <= limit;
  }

  /**
   * Reserves memory as soon as it is available. The stage completes with true on success, or with false if the buffer is closed first.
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
      anyWaits = true;
    }
    // Memory may have been released, or the buffer closed, before this waiter was in the queue.
    grant();
    return waiter.granted();
  }

  public void release(long bytes) {
    long released = counts.addAndGet(RELEASED, bytes);
    if (anyWaits) {
      grant();
    }
    if (closed && released == counts.get(RESERVED)) {
      empty.complete(null);
    }
  }

  /** Reserves memory for the waiting callers in order, as far as it lasts, or rejects them if the buffer is closed. Their futures are completed outside the lock. */
  private void grant() {
    List<Runnable> answers = new ArrayList<>();
    synchronized (waiters) {
      while (!waiters.isEmpty()) {
        boolean taken = take(waiters.peek().bytes());
        if (!taken && !closed) {
          break;
        }
        CompletableFuture<Boolean> granted = waiters.poll().granted();
        answers.add(() -> granted.complete(taken));
      }
      anyWaits = !waiters.isEmpty();
    }
    answers.forEach(Runnable::run);
  }

  /** Rejects further reservations. Completes when all reserved memory is released. */
  public CompletionStage<Void> close() {
    // With the lock, so that no waiter is granted memory after the buffer was found empty.
    synchronized (waiters) {
      closed = true;
    }
    grant();
    if (used() == 0) {
      empty.complete(null);
    }
    return empty;
  }
}
