package io.tidemark.client.internal.session;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Passes operations from application threads to the actor of a {@link SessionClient}, with one
 * wake-up message for many operations. The callers limit its size. This class is thread-safe.
 *
 * <p>Invariant: each operation is either taken by the actor or rejected, exactly once.
 */
final class SubmissionQueue<T> {
  /** So many deferred operations wake the actor after all, because they may fill a request. */
  static final int MAX_DEFERRED = 64;

  private final Queue<T> queue = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean isWakeUpPending = new AtomicBoolean();
  private final AtomicInteger remainingDeferrals = new AtomicInteger();
  private final Consumer<T> reject;
  private volatile boolean closed;

  SubmissionQueue(Consumer<T> reject) {
    this.reject = reject;
  }

  /**
   * Adds an operation, and returns whether the caller must wake the actor.
   *
   * @param isDeferrable whether the operation may stay here after {@link #deferUntilNextDrain}
   */
  boolean add(T operation, boolean isDeferrable) {
    queue.add(operation);
    // Checked after adding, because a concurrent close() may already have emptied the queue.
    if (closed) {
      rejectAll();
      return false;
    }
    // Also checked after adding, so that the drain which ends the deferral finds the operation.
    boolean isDeferred =
        isDeferrable && remainingDeferrals.get() > 0 && remainingDeferrals.decrementAndGet() > 0;
    return !isDeferred && claimWakeUp();
  }

  /**
   * Lets deferrable operations wait for the next drain without a wake-up. The actor calls this when
   * it could only queue them, and is sure to run again soon.
   */
  void deferUntilNextDrain() {
    remainingDeferrals.set(MAX_DEFERRED);
  }

  /** Passes waiting operations to the actor, and returns whether it must wake itself for more. */
  boolean drain(int limit, Consumer<T> receiver) {
    remainingDeferrals.set(0);
    isWakeUpPending.set(false);
    for (int i = 0; i < limit && !queue.isEmpty(); i++) {
      receiver.accept(queue.remove());
    }
    return !queue.isEmpty() && claimWakeUp();
  }

  /** Rejects all waiting and later operations. Only the actor calls this, when it stops. */
  void close() {
    closed = true;
    rejectAll();
  }

  /**
   * Returns true to exactly one caller after each drain of the queue. That caller must wake the
   * actor.
   */
  private boolean claimWakeUp() {
    return !isWakeUpPending.get() && isWakeUpPending.compareAndSet(false, true);
  }

  private void rejectAll() {
    for (T operation = queue.poll(); operation != null; operation = queue.poll()) {
      reject.accept(operation);
    }
  }
}
