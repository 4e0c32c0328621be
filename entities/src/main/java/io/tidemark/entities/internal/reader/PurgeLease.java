package io.tidemark.entities.internal.reader;

import io.tidemark.cluster.internal.journal.ScanPage;
import java.time.Duration;

/**
 * A node's permission to emit what it has read from a partition (J15). Each linearizable read
 * renews it. A purge outwaits it, so it needs no answer from the nodes that run queries.
 */
final class PurgeLease {
  /** From a purge's commit to its completion. Longer than the lease, for clocks that drift. */
  static final Duration PURGE_WAIT = Duration.ofSeconds(1);

  private static final long NANOS = 900_000_000;

  private boolean isKnown;
  private long askedAt;
  private long answeredAt;
  private long lastPurge;

  void renew(long asked, long now, ScanPage page) {
    answeredAt = now;
    if (!page.diverges() && (!isKnown || asked - askedAt >= 0)) {
      isKnown = true;
      askedAt = asked;
      lastPurge = page.lastPurge();
    }
  }

  /** It counts from the answer, so that slow answers do not stop all queries. */
  boolean needsRenewal(long now) {
    return now - answeredAt > NANOS / 2;
  }

  /** Returns whether no purge at or above an offset can have completed. */
  boolean excludesPurgeFrom(long offset, long now) {
    return isKnown && now - askedAt < NANOS && lastPurge < offset;
  }
}
