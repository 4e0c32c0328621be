package io.tidemark.recipes.internal;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The future on which a caller waits for a distributed lock. If the caller gives up, for example by
 * cancelling this future or putting a timeout on a derived one, the claim (its request for the
 * lock) is released. The lock would otherwise be granted later and renewed forever, with nobody to
 * release it.
 *
 * <p>Invariant: only giving up before the grant is delivered ends the claim, so a timeout on the
 * work under the lock does not take the lock away from that work.
 */
public final class LockClaimStage<T> extends CompletableFuture<T> {
  /**
   * The request for a lock that a future and all futures derived from it share.
   *
   * @param isAbandoned whether a wait has timed out, and the caller has not used the claim since
   */
  public record Claim(String lockName, AtomicBoolean isAbandoned, Runnable release) {}

  private final Claim claim;

  /** The future that receives the grant, which is this future or one from which it is derived. */
  private final LockClaimStage<?> root;

  private LockClaimStage(Claim claim, @Nullable LockClaimStage<?> root) {
    this.claim = claim;
    this.root = root == null ? this : root;
  }

  /**
   * Returns a stage that completes like {@code result}, and releases the claim if the caller gives
   * up first.
   */
  public static <T> CompletionStage<T> of(Claim claim, CompletionStage<T> result) {
    LockClaimStage<T> stage = new LockClaimStage<>(claim, null);
    claim.isAbandoned().set(false);
    result.whenComplete(stage::deliver);
    return stage;
  }

  /**
   * Completes this future without treating that as the caller giving up. Returns false if it was
   * already complete.
   */
  private boolean deliver(@Nullable T value, @Nullable Throwable failure) {
    if (getNumberOfDependents() > 0) {
      // Somebody is still waiting, even if another wait for the same claim has timed out.
      claim.isAbandoned().set(false);
    }
    return failure == null ? super.complete(value) : super.completeExceptionally(failure);
  }

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    claim.isAbandoned().set(false);
    return new LockClaimStage<>(claim, root);
  }

  @Override
  public boolean complete(T value) {
    return releaseIfGivenUp(super.complete(value));
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    return releaseIfGivenUp(super.completeExceptionally(failure));
  }

  @Override
  public boolean cancel(boolean mayInterrupt) {
    return releaseIfGivenUp(super.cancel(mayInterrupt));
  }

  /**
   * Releases the claim if the caller has given up before the grant was delivered.
   *
   * @return {@code hasGivenUp}
   */
  private boolean releaseIfGivenUp(boolean hasGivenUp) {
    if (hasGivenUp
        && (root == this
            || root.deliver(
                null,
                new CancellationException(
                    "the caller stopped waiting for lock '" + claim.lockName() + "'")))) {
      claim.release().run();
    }
    return hasGivenUp;
  }

  @Override
  public T getNow(T valueIfAbsent) {
    if (!isDone()) {
      return valueIfAbsent;
    }
    return join();
  }

  @Override
  public T join() {
    claim.isAbandoned().set(false);
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    claim.isAbandoned().set(false);
    try {
      return super.get();
    } catch (InterruptedException e) {
      handleAbortedWait();
      throw e;
    }
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    claim.isAbandoned().set(false);
    try {
      return super.get(timeout, unit);
    } catch (InterruptedException | TimeoutException e) {
      handleAbortedWait();
      throw e;
    }
  }

  /**
   * Handles a blocking wait that timed out or was interrupted. The caller may wait again on the
   * original stage. Giving up on a derived stage releases an undelivered claim instead, so that the
   * dependent work does not start under a lock that nobody renews.
   */
  private void handleAbortedWait() {
    if (root == this && getNumberOfDependents() == 0) {
      claim.isAbandoned().set(true);
    } else {
      releaseIfGivenUp(root != this);
    }
  }
}
