package io.tidemark.recipes;

import akka.actor.ExtendedActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.coordination.lease.LeaseSettings;
import akka.coordination.lease.LeaseTimeoutException;
import akka.coordination.lease.TimeoutSettings;
import akka.coordination.lease.javadsl.Lease;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements Akka's {@link Lease} with one of Tidemark's cluster-wide {@link Locks}, so that a
 * cluster singleton or a shard runs only on the node that holds the lock. To use it, set {@code
 * use-lease = "tidemark.lease"} in the singleton or sharding settings. Each node must also call
 * {@link Locks#get}, which starts the state machines that store the locks.
 */
final class TidemarkLease extends Lease {
  private final LeaseSettings settings;
  private final TimeoutSettings timeouts;
  private final Locks locks;

  /** The latest request for the lock, which may have ended, or null if it was released or lost. */
  private @Nullable FencedLock claim;

  private Consumer<Optional<Throwable>> onLost = cause -> {};

  /** Creates a lease that is not acquired yet. Akka invokes this constructor by reflection. */
  public TidemarkLease(LeaseSettings settings, ExtendedActorSystem system) {
    this.settings = settings;
    this.timeouts = settings.timeoutSettings();
    this.locks = Locks.get(Adapter.toTyped(system));
    locks.validate(settings.leaseName(), timeouts.getHeartbeatTimeout());
  }

  @Override
  public LeaseSettings getSettings() {
    return settings;
  }

  @Override
  public CompletionStage<Boolean> acquire() {
    return acquire(cause -> {});
  }

  @Override
  public synchronized CompletionStage<Boolean> acquire(Consumer<Optional<Throwable>> onLost) {
    this.onLost = onLost;
    FencedLock previousClaim = claim;
    if (previousClaim != null && (previousClaim.isHeld() || !previousClaim.granted.isDone())) {
      return withOperationTimeout(
          Locks.grantedOrEmpty(previousClaim).thenApply(Optional::isPresent), "acquire");
    }
    if (previousClaim != null) {
      previousClaim.release();
    }
    FencedLock lock =
        locks.startClaim(
            settings.leaseName(),
            timeouts.getHeartbeatTimeout(),
            timeouts.getHeartbeatInterval(),
            false,
            locks.managedClaims);
    claim = lock;
    CompletionStage<Boolean> result =
        withOperationTimeout(Locks.grantedOrEmpty(lock).thenApply(Optional::isPresent), "acquire");
    result.whenComplete(
        (acquired, failure) -> {
          if (failure == null && acquired) {
            lock.ended.thenRunAsync(() -> handleLockLost(lock), locks.pool.urgentLane());
          } else {
            // Release the claim, or a late grant would be renewed without the caller knowing.
            releaseClaim(lock);
          }
        });
    return lock.releaseIfAbandoned(result);
  }

  private synchronized void releaseClaim(FencedLock lock) {
    lock.release();
    if (claim == lock) {
      claim = null;
    }
  }

  /** Tells Akka that the lease was lost, unless this lock was released or replaced on purpose. */
  private void handleLockLost(FencedLock lock) {
    Consumer<Optional<Throwable>> callback;
    synchronized (this) {
      if (claim != lock) {
        return;
      }
      claim = null;
      callback = onLost;
    }
    callback.accept(
        Optional.of(
            new LeaseTimeoutException(
                "lease '%s' was not renewed within its heartbeat-timeout of %s ms"
                    .formatted(settings.leaseName(), timeouts.getHeartbeatTimeout().toMillis()))));
  }

  @Override
  public synchronized CompletionStage<Boolean> release() {
    FencedLock previousClaim = claim;
    claim = null;
    return previousClaim == null
        ? CompletableFuture.completedFuture(true)
        : withOperationTimeout(previousClaim.release().thenApply(done -> true), "release");
  }

  /** Returns whether the lease is held. It reads only the local clock, and sends no request. */
  @Override
  public synchronized boolean checkLease() {
    return claim != null && claim.isHeld();
  }

  /**
   * Returns a stage that fails with a {@link LeaseTimeoutException} if the result takes longer than
   * {@code lease-operation-timeout}.
   */
  private CompletionStage<Boolean> withOperationTimeout(
      CompletionStage<Boolean> result, String operation) {
    long timeoutMs = timeouts.getOperationTimeout().toMillis();
    return locks.pool.deliver(
        result
            .toCompletableFuture()
            .orTimeout(timeoutMs, TimeUnit.MILLISECONDS)
            .exceptionallyCompose(
                failure -> {
                  if (failure instanceof TimeoutException) {
                    return CompletableFuture.failedFuture(
                        new LeaseTimeoutException(
                            "cannot %s lease '%s' within its lease-operation-timeout of %s ms"
                                .formatted(operation, settings.leaseName(), timeoutMs)));
                  }
                  return CompletableFuture.failedFuture(failure);
                }));
  }
}
