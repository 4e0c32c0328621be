package io.tidemark.recipes;

import akka.Done;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.recipes.internal.LockClaimStage;
import io.tidemark.recipes.internal.LockMachine;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One claim to a lock. It waits, holds the lock, and ends; it never holds the lock a second time.
 * It renews itself until it is released, or its actor system shuts down. Thread-safe. Callbacks of
 * its stages may block.
 *
 * <p>A holder can pause between {@link #isHeld} and its next step, and lose the lock meanwhile. So
 * send the fencing token with each write, and let the resource reject a token below the highest one
 * that it has seen.
 */
public final class FencedLock {
  private final String name;
  private final ElasticThreadPool pool;
  private final long origin = System.nanoTime();

  // The claim's actor completes these, so the application gets them only through the pool.
  final CompletableFuture<Long> granted = new CompletableFuture<>();
  final CompletableFuture<Done> ended = new CompletableFuture<>();
  final CompletableFuture<Done> releaseWanted = new CompletableFuture<>();
  final CompletableFuture<Done> released = new CompletableFuture<>();
  volatile long heldUntil;
  volatile long token;

  /** The last answer said that another claim has the lock. */
  volatile boolean isTaken;

  /** A job must record its run before another node gets the lock, or that node repeats it. */
  volatile boolean isOfRun;

  /** A wait for the grant has timed out, and the caller has not used the claim since. */
  final AtomicBoolean isAbandoned = new AtomicBoolean();

  FencedLock(String name, ElasticThreadPool pool) {
    this.pool = pool;
    this.name = name;
  }

  /**
   * Completes with the fencing token when this claim gets the lock. It waits through outages. It
   * fails with a {@link CancellationException} as its cause if the claim ends first, and with a
   * {@link io.tidemark.machine.MachineException} if the lock rejects the claim.
   *
   * <p>The claim ends if this stage, or one that depends on it, is cancelled or times out before
   * the grant. After a timed {@code get} on this stage itself, you can wait again; a grant that
   * nobody takes is not renewed.
   */
  public CompletionStage<Long> granted() {
    return awaited(pool.deliver(granted.copy()));
  }

  /**
   * The fencing token. It is positive, and higher than that of each earlier holder of this lock.
   *
   * @throws IllegalStateException when the lock was never granted to this claim
   */
  public long token() {
    isAbandoned.set(false);
    if (token == LockMachine.NO_TOKEN) {
      throw new IllegalStateException(this + " has no token; wait for granted()");
    }
    return token;
  }

  /** Returns true if no other claim can hold the lock now. It reads only the local clock. */
  public boolean isHeld() {
    isAbandoned.set(false);
    return !releaseWanted.isDone() && now() < heldUntil;
  }

  /**
   * Completes when the claim has ended: it was released, rejected, or not renewed in time. It
   * completes on a thread of Tidemark, so that a busy application cannot delay it.
   */
  public CompletionStage<Done> ended() {
    return pool.urgent().deliver(ended);
  }

  /**
   * Releases the lock, or the place in its queue. {@link #isHeld} is false immediately. You can
   * call it again, and after the claim has ended. It has no effect on the lock of a job's run.
   *
   * @return completes when others can get the lock. If it fails, the release is retried until the
   *     claim expires
   */
  public CompletionStage<Done> release() {
    return isOfRun ? CompletableFuture.completedFuture(Done.done()) : end();
  }

  CompletionStage<Done> end() {
    releaseWanted.complete(Done.done());
    return pool.deliver(released.copy());
  }

  /** Returns the stage for a caller, with whose wait the claim ends. */
  <T> CompletionStage<T> awaited(CompletionStage<T> result) {
    return LockClaimStage.of(new LockClaimStage.Claim(name, isAbandoned, this::release), result);
  }

  long now() {
    return System.nanoTime() - origin;
  }

  @Override
  public String toString() {
    return "the claim to lock '" + name + "'";
  }
}
