package io.tidemark.entities.internal.reader;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.entityjournal.ScanPage;
import java.time.Duration;

/**
 * Lets a node's persistence queries emit buffered records without asking, for each record, whether
 * its entity has been purged (completely erased).
 *
 * <p>No query may emit an entity's data after its purge has completed (J15). Whenever a query makes
 * a linearizable read of a partition, the response includes the offset of the latest purge, and the
 * node may rely on that response for 900 ms. This period is the lease, which is unrelated to the
 * lease of fast failover. A purge waits for one second after its commit before it completes. By
 * then all older responses have expired, so the purge needs no acknowledgement from the nodes that
 * run queries.
 */
final class PurgeLease {
  /** How long a purge waits after its commit. This exceeds the lease, to allow for clock drift. */
  static final Duration PURGE_WAIT = Duration.ofSeconds(1);

  private static final long LEASE_NANOS = MILLISECONDS.toNanos(900);

  private boolean hasBeenGranted;
  private long leaseStartNanos;
  private long lastResponseNanos;
  private long lastPurgeOffset;

  /**
   * Renews the lease from the response to a linearizable read. The lease counts from when the
   * request was sent, and a late response to an older request does not replace it.
   */
  void renew(long sentAtNanos, long nowNanos, ScanPage page) {
    lastResponseNanos = nowNanos;
    if (!page.diverges() && (!hasBeenGranted || sentAtNanos - leaseStartNanos >= 0)) {
      hasBeenGranted = true;
      leaseStartNanos = sentAtNanos;
      lastPurgeOffset = page.lastPurge();
    }
  }

  /**
   * Returns whether half of the lease period has passed. It measures from the last response rather
   * than the request, so that slow responses cannot keep queries renewing forever.
   */
  boolean needsRenewal(long nowNanos) {
    return nowNanos - lastResponseNanos > LEASE_NANOS / 2;
  }

  /**
   * Returns whether the lease is valid and proves that no purge at or above the offset has
   * completed.
   */
  boolean excludesPurgeFrom(long offset, long nowNanos) {
    return hasBeenGranted && nowNanos - leaseStartNanos < LEASE_NANOS && lastPurgeOffset < offset;
  }
}
