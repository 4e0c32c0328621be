package io.tidemark.client.internal.producer;

import static io.tidemark.client.internal.core.producer.BufferShares.COMMON_ACCOUNT;
import static io.tidemark.client.internal.core.producer.BufferShares.NO_ROOM;

import io.tidemark.client.internal.core.producer.BufferCharge;
import io.tidemark.client.internal.core.producer.BufferShares;
import io.tidemark.client.internal.core.producer.BufferShares.Destination;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Supplier;

/**
 * Enforces a producer's {@code buffer-memory} across all its topics. Each record reserves its size
 * when the application passes it to the producer, and releases that memory when its result is
 * delivered. Closing the producer can therefore wait for all records by waiting until nothing is
 * reserved. This class is thread-safe.
 *
 * <p>While the buffer has plenty of room, a reservation needs neither a lock nor the record's
 * destination. Beyond that, {@link BufferShares} decides.
 */
public final class ProducerMemoryLimiter {
  private record Waiter(
      long bytes, Supplier<Destination> destination, CompletableFuture<Integer> account) {}

  /** Size of a cache line, as a number of longs; some processors use two lines together. */
  private static final int CACHE_LINE_LONGS = 16;

  private static final int RESERVED_INDEX = CACHE_LINE_LONGS;
  private static final int RELEASED_INDEX = 3 * CACHE_LINE_LONGS;

  /**
   * A release serves only the first waiters, unless this fraction of the buffer has been released
   * since all were checked. Otherwise each record would cost time for every waiting stream.
   */
  private static final int FULL_CHECKS_PER_BUFFER = 1_024;

  private final long limit;
  private final long commonSize;

  /**
   * Total of reserved and of released bytes, each in its own cache line. Different threads update
   * them, and would slow each other down on a shared line.
   */
  private final AtomicLongArray totals = new AtomicLongArray(4 * CACHE_LINE_LONGS);

  /** The released total at its last read; never more than the actual total. */
  private volatile long cachedReleasedTotal;

  private final CompletableFuture<Void> drained = new CompletableFuture<>();

  /** The waiting reservations, in order of arrival. This set's lock also guards the shares. */
  private final SequencedSet<Waiter> waiters = new LinkedHashSet<>();

  private final BufferShares shares;
  private volatile long releasedTotalAtFullCheck;
  private volatile boolean hasWaiters;
  private volatile boolean closed;

  /**
   * Creates an empty buffer.
   *
   * @param hasShares false if one destination may use the whole buffer
   */
  public ProducerMemoryLimiter(long limit, boolean hasShares) {
    this.limit = limit;
    this.shares = new BufferShares(limit, hasShares);
    this.commonSize = shares.commonSize();
  }

  public long limit() {
    return limit;
  }

  public long usedBytes() {
    // In the other order, a reservation that is made and released between the two reads would count
    // only as released, and the buffer could look empty while it still has records.
    long releasedTotal = totals.get(RELEASED_INDEX);
    return totals.get(RESERVED_INDEX) - releasedTotal;
  }

  public boolean isClosed() {
    return closed;
  }

  /**
   * Reserves memory in the common account, if the buffer is so empty that any destination may have
   * it. If this returns false, the other methods may still succeed.
   */
  public boolean tryReserveCommon(long bytes) {
    long before;
    do {
      before = totals.get(RESERVED_INDEX);
      if (closed || hasWaiters || !fitsIntoCommon(before + bytes)) {
        return false;
      }
    } while (!totals.compareAndSet(RESERVED_INDEX, before, before + bytes));
    if (closed) {
      // A concurrent close() may have missed this reservation, and reported an empty buffer.
      release(bytes);
      return false;
    }
    return true;
  }

  /** Tries the cached released total first, to avoid a cache line that other threads write. */
  private boolean fitsIntoCommon(long reservedTotal) {
    if (reservedTotal - cachedReleasedTotal <= commonSize) {
      return true;
    }
    long releasedTotal = totals.get(RELEASED_INDEX);
    cachedReleasedTotal = releasedTotal;
    return reservedTotal - releasedTotal <= commonSize;
  }

  /**
   * Reserves memory without waiting, and returns the account that was charged. Returns {@link
   * BufferShares#NO_ROOM} if the destination has no room, or if the buffer is closed.
   */
  public int tryReserve(long bytes, Destination destination) {
    synchronized (waiters) {
      return tryAddReservation(
          bytes, destination, waiters.isEmpty() ? 0 : waiters.getFirst().bytes());
    }
  }

  /** The caller holds the lock. The loop is for concurrent calls of {@link #tryReserveCommon}. */
  private int tryAddReservation(long bytes, Destination destination, long awaitedBytes) {
    while (!closed) {
      long releasedTotal = totals.get(RELEASED_INDEX);
      long before = totals.get(RESERVED_INDEX);
      int account = shares.admit(destination, bytes, before - releasedTotal, awaitedBytes);
      if (account == NO_ROOM) {
        break;
      }
      if (totals.compareAndSet(RESERVED_INDEX, before, before + bytes)) {
        shares.charge(account, bytes);
        return account;
      }
    }
    return NO_ROOM;
  }

  /**
   * Reserves memory as soon as it is available. The stage completes with the account that was
   * charged, or with {@link BufferShares#NO_ROOM} if the buffer is closed first.
   *
   * @param bytes not more than the buffer's limit
   * @param destination is called for each attempt, because the leader can change meanwhile
   */
  public CompletionStage<Integer> reserve(long bytes, Supplier<Destination> destination) {
    synchronized (waiters) {
      // Set before the attempt, so that a release that the attempt misses looks for waiters.
      hasWaiters = true;
      int account = tryReserve(bytes, destination.get());
      if (account != NO_ROOM || closed) {
        hasWaiters = !waiters.isEmpty();
        return CompletableFuture.completedFuture(account);
      }
      Waiter waiter = new Waiter(bytes, destination, new CompletableFuture<>());
      waiters.add(waiter);
      return waiter.account();
    }
  }

  /** Credits the accounts of records that have a result. Release the records' memory afterwards. */
  public void credit(List<BufferCharge> charges) {
    for (BufferCharge charge : charges) {
      if (charge.account() != COMMON_ACCOUNT) {
        synchronized (waiters) {
          shares.charge(charge.account(), -charge.bytes());
        }
        retryWaiters();
      }
    }
  }

  /** Frees memory whose account has been credited. */
  public void release(long bytes) {
    long releasedTotal = totals.addAndGet(RELEASED_INDEX, bytes);
    if (hasWaiters) {
      grantToWaiters(releasedTotal - releasedTotalAtFullCheck > limit / FULL_CHECKS_PER_BUFFER);
    }
    if (closed && releasedTotal == totals.get(RESERVED_INDEX)) {
      drained.complete(null);
    }
  }

  /** Checks all waiting reservations again. Call this when their leaders may have changed. */
  public void retryWaiters() {
    if (hasWaiters) {
      grantToWaiters(/* checksAll= */ true);
    }
  }

  /**
   * Reserves memory for the waiting callers in order, or rejects them if the buffer is closed.
   * Their futures are completed outside the lock.
   *
   * @param checksAll whether to go on behind the first waiter that gets no memory
   */
  private void grantToWaiters(boolean checksAll) {
    List<Runnable> completions = new ArrayList<>();
    synchronized (waiters) {
      if (checksAll) {
        releasedTotalAtFullCheck = totals.get(RELEASED_INDEX);
      }
      long awaitedBytes = 0;
      for (Iterator<Waiter> queue = waiters.iterator(); queue.hasNext(); ) {
        Waiter waiter = queue.next();
        int account = tryAddReservation(waiter.bytes(), waiter.destination().get(), awaitedBytes);
        if (account != NO_ROOM || closed) {
          queue.remove();
          completions.add(() -> waiter.account().complete(account));
        } else if (!checksAll) {
          break;
        } else if (awaitedBytes == 0) {
          awaitedBytes = waiter.bytes();
        }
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
    retryWaiters();
    if (usedBytes() == 0) {
      drained.complete(null);
    }
    return drained;
  }
}
