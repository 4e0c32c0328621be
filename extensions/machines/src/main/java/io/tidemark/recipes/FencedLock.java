package io.tidemark.recipes;

import akka.Done;
import akka.annotation.ApiMayChange;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.recipes.internal.LockClaimStage;
import io.tidemark.recipes.internal.LockMachine;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One caller's request for a cluster-wide lock from {@link Locks}, called a claim. A claim waits in
 * the lock's queue, holds the lock, and ends. It never holds the lock a second time. The claim is
 * renewed automatically until you release it or its actor system shuts down.
 *
 * <p>A process can pause just after {@link #isHeld} has returned true, for example for garbage
 * collection, and lose the lock in the meantime. To be safe, send the {@linkplain #token fencing
 * token} with every write, and have the protected resource reject tokens below the highest that it
 * has seen.
 *
 * <p>This class is thread-safe, and callbacks of its stages may block.
 */
@ApiMayChange
public final class FencedLock {
  private final String name;
  private final ElasticThreadPool pool;
  private final long originNanos = System.nanoTime();

  // The claim's actor uses these futures. The application gets their results only through the
  // thread pool, so that its callbacks cannot block the actor.
  final CompletableFuture<Long> granted = new CompletableFuture<>();
  final CompletableFuture<Done> ended = new CompletableFuture<>();
  final CompletableFuture<Done> releaseRequested = new CompletableFuture<>();
  final CompletableFuture<Done> released = new CompletableFuture<>();

  /** When the lease expires on the clock of {@link #nowNanos}, or 0 if the lock is not held. */
  private volatile long heldUntilNanos;

  private volatile long token;

  /** Whether the latest reply said that another claim holds the lock. */
  private volatile boolean isHeldByAnother;

  /**
   * Whether this is the lock of a scheduled job's run, which the job's code must not release.
   * Another node would repeat the run if it got the lock before the run was recorded.
   */
  private volatile boolean isOwnedByJob;

  /** Whether a wait for the grant has timed out, and the caller has not used the claim since. */
  final AtomicBoolean isAbandoned = new AtomicBoolean();

  FencedLock(String name, ElasticThreadPool pool) {
    this.pool = pool;
    this.name = name;
  }

  /**
   * Returns a stage that completes with the fencing token when this claim obtains the lock. It has
   * no timeout and keeps waiting during outages. It fails with a {@link CancellationException} as
   * its cause if the claim ends first, and with a {@link io.tidemark.machines.MachineException} if
   * the lock rejects the claim.
   *
   * <p>While the lock is overloaded, as described in {@link Locks}, the stage of a new claim may
   * fail with a {@link java.util.concurrent.RejectedExecutionException}.
   *
   * <p>If this stage or a dependent stage is cancelled or times out before the lock is granted, the
   * claim ends. The exception is a timed {@code get} on this stage itself, after which you may wait
   * again. If you do not, a lock that is granted later is not renewed.
   */
  public CompletionStage<Long> granted() {
    return releaseIfAbandoned(pool.deliver(granted.copy()));
  }

  /**
   * Returns the fencing token, which is positive and higher than the token of every earlier holder
   * of this lock.
   *
   * @throws IllegalStateException if the lock has not been granted to this claim
   */
  public long token() {
    isAbandoned.set(false);
    if (token == LockMachine.NO_TOKEN) {
      throw new IllegalStateException(this + " has no token; wait for granted()");
    }
    return token;
  }

  /**
   * Returns true if this claim has been granted and has neither expired nor been released. The
   * check reads only the local monotonic clock and sends no request.
   */
  public boolean isHeld() {
    isAbandoned.set(false);
    return !releaseRequested.isDone() && nowNanos() < heldUntilNanos;
  }

  /**
   * Returns a stage that completes when the claim has been released, rejected, or not renewed in
   * time. It completes on one of Tidemark's threads, so a busy application cannot delay it.
   */
  public CompletionStage<Done> ended() {
    return pool.urgentLane().deliver(ended);
  }

  /**
   * Releases the lock or leaves its queue. {@link #isHeld} returns false immediately. You may call
   * this method repeatedly, even after the claim has ended. It has no effect on the lock of a
   * {@link ScheduledJob.Run}, which the job releases itself.
   *
   * @return a stage that completes when others can obtain the lock. If it fails for a temporary
   *     reason, the release is retried in the background until the claim expires
   */
  public CompletionStage<Done> release() {
    return isOwnedByJob ? CompletableFuture.completedFuture(Done.done()) : endClaim();
  }

  /** Releases the claim like {@link #release}, even if it belongs to a scheduled job's run. */
  CompletionStage<Done> endClaim() {
    releaseRequested.complete(Done.done());
    return pool.deliver(released.copy());
  }

  /** Wraps a stage so that the claim is released if the caller stops waiting for the grant. */
  <T> CompletionStage<T> releaseIfAbandoned(CompletionStage<T> result) {
    return LockClaimStage.of(new LockClaimStage.Claim(name, isAbandoned, this::release), result);
  }

  /** Records that the lock was granted or renewed, and completes the wait for the grant. */
  void markHeld(long fencingToken, long leaseDeadlineNanos) {
    // Set the token first, so that it is available as soon as isHeld returns true.
    token = fencingToken;
    heldUntilNanos = leaseDeadlineNanos;
    granted.complete(fencingToken);
  }

  /** Ends the lease, so that {@link #isHeld} returns false. */
  void markNotHeld() {
    heldUntilNanos = 0;
  }

  /** Records whether the reply to an acquire command says that another claim holds the lock. */
  void recordAcquireReply(long repliedToken) {
    isHeldByAnother = repliedToken == LockMachine.NO_TOKEN;
  }

  /** Returns whether the latest reply said that another claim holds the lock. */
  boolean isHeldByAnother() {
    return isHeldByAnother;
  }

  /** Disables {@link #release} before the lock is passed to a scheduled job's code. */
  void markOwnedByJob() {
    isOwnedByJob = true;
  }

  /** Returns the monotonic time in nanoseconds since this claim was created. */
  long nowNanos() {
    return System.nanoTime() - originNanos;
  }

  @Override
  public String toString() {
    return "the claim to lock '" + name + "'";
  }
}
