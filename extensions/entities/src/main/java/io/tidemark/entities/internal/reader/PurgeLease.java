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

  private boolean isKnown;
  private long askedAt;
  private long answeredAt;
  private long lastPurge;

  /** Renews the lease from the response to a linearizable read. The lease counts from when the request was sent, and a late response to an older request does not replace it. */
  void renew(long asked, long now, ScanPage page) {
    answeredAt = now;
    if (!page.diverges() && (!isKnown || asked - askedAt >= 0)) {
      isKnown = true;
      askedAt = asked;
      lastPurge = page.lastPurge();
    }
  }

  /**
   * Returns whether half of the lease period has passed. It measures from the last response rather
   * than the request, so that slow responses cannot keep queries renewing forever.
   */
  boolean needsRenewal(long now) {
    return now - answeredAt > LEASE_NANOS / 2;
  }

  /** Returns whether the lease is valid and proves that no purge at or above the offset has completed. */
  boolean excludesPurgeFrom(long offset, long now) {
    return isKnown && now - askedAt < LEASE_NANOS && lastPurge < offset;
  }
}
