package io.tidemark.internal.backup.actor;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers for a short time that a node has checked its cluster's ownership of the backup folder.
 * Threads that need a check at the same time share one, because each check is a request that users
 * pay for.
 *
 * <p>Invariant: {@link #renew} returns normally only after a successful check that began less than
 * one lease period before the call, or later. This class is thread-safe.
 */
final class OwnershipLease {
  private final long leaseMs;
  private final LongSupplier clockMs;
  private volatile long expiryMs = Long.MIN_VALUE;

  /** The failure of the last check, or null if it succeeded. */
  private @Nullable RuntimeException failure;

  private volatile long finishedChecks;

  OwnershipLease(long leaseMs, LongSupplier clockMs) {
    this.leaseMs = leaseMs;
    this.clockMs = clockMs;
  }

  /** Runs the check unless the lease is valid, and throws the check's failure. */
  void renew(Runnable check) {
    long calledMs = clockMs.getAsLong();
    long checksBefore = finishedChecks;
    if (calledMs < expiryMs) {
      return;
    }
    synchronized (this) {
      if (calledMs < expiryMs) {
        return;
      }
      if (failure != null && finishedChecks > checksBefore) {
        // Otherwise the waiting threads would each wait for the store's timeout in turn.
        throw failure;
      }
      long beganMs = clockMs.getAsLong();
      try {
        check.run();
        failure = null;
        expiryMs = beganMs + leaseMs;
      } catch (RuntimeException e) {
        failure = e;
        throw e;
      } finally {
        finishedChecks = finishedChecks + 1;
      }
    }
  }
}
