package io.tidemark.recipes;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The stage on which a caller waits for a claim, or one that depends on it. If the caller stops
 * waiting, the claim ends. It would otherwise be renewed for ever, and nobody could release it.
 *
 * <p>Invariant: only a wait that has not delivered its result ends the claim. So a time-out on the
 * work under the lock does not take the lock from that work.
 */
final class ClaimStage<T> extends CompletableFuture<T> {
  private final FencedLock lock;
  private final ClaimStage<?> first;

  private ClaimStage(FencedLock lock, @Nullable ClaimStage<?> first) {
    this.lock = lock;
    this.first = first == null ? this : first;
  }

  static <T> CompletionStage<T> of(FencedLock lock, CompletionStage<T> result) {
    ClaimStage<T> stage = new ClaimStage<>(lock, null);
    lock.isAbandoned = false;
    result.whenComplete(stage::deliver);
    return stage;
  }

  private boolean deliver(@Nullable T value, @Nullable Throwable failure) {
    return failure == null ? super.complete(value) : super.completeExceptionally(failure);
  }

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    lock.isAbandoned = false;
    return new ClaimStage<>(lock, first);
  }

  @Override
  public boolean complete(T value) {
    return stoppedWaiting(super.complete(value));
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    return stoppedWaiting(super.completeExceptionally(failure));
  }

  @Override
  public boolean cancel(boolean mayInterrupt) {
    return stoppedWaiting(super.cancel(mayInterrupt));
  }

  private boolean stoppedWaiting(boolean hasStopped) {
    if (hasStopped
        && (first == this
            || first.deliver(
                null,
                new CancellationException(lock + " ended, because its caller stopped waiting")))) {
      lock.release();
    }
    return hasStopped;
  }

  @Override
  public T join() {
    lock.isAbandoned = false;
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    lock.isAbandoned = false;
    try {
      return super.get();
    } catch (InterruptedException e) {
      leftWithoutResult();
      throw e;
    }
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    lock.isAbandoned = false;
    try {
      return super.get(timeout, unit);
    } catch (InterruptedException | TimeoutException e) {
      leftWithoutResult();
      throw e;
    }
  }

  /** The caller may wait again. But dependent work must not start with a claim that may end. */
  private void leftWithoutResult() {
    if (first == this && getNumberOfDependents() == 0) {
      lock.isAbandoned = true;
    } else {
      stoppedWaiting(first != this);
    }
  }
}
