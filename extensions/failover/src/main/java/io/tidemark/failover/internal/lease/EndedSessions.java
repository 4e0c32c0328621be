package io.tidemark.failover.internal.lease;

import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;

/**
 * Determines from the cluster's metadata when another node has certainly stopped running entities,
 * so that it is safe to take them over.
 *
 * <p>A node runs entities only under a time-limited lease from the controller quorum. The lease of
 * an incarnation (one run of a node's process) can never be renewed once it is revoked or a newer
 * process has registered with the same node ID. This class then waits for the last renewal to
 * expire, unless the controller has missed its heartbeats for so long that the lease has already
 * expired. Being fenced, that is, marked as unavailable by the controller, is not enough, because a
 * fenced node can return. Neither is a refused connection, which may come from a proxy in front of
 * a running node.
 *
 * <p>Such a permanently expired lease is called an <em>ended session</em>. It never becomes valid
 * again, so outdated metadata can delay a takeover but cannot make it unsafe.
 */
public final class EndedSessions {
  /** Maximum number of remembered incarnations; older ones are no longer needed. */
  private static final int MAX_INCARNATIONS = 1_000;

  private final long sessionTimeoutNanos;
  private final Map<UUID, Long> leaseExpiryNanos = new BoundedExpiryMap();
  private final Map<Integer, UUID> incarnationsByBrokerId = new HashMap<>();
  private long metadataOffset;

  private static final class BoundedExpiryMap extends LinkedHashMap<UUID, Long> {
    @Override
    protected boolean removeEldestEntry(Map.Entry<UUID, Long> eldest) {
      return size() > MAX_INCARNATIONS;
    }
  }

  /**
   * Creates an instance that knows no brokers yet.
   *
   * @param sessionTimeoutNanos the session timeout, which must be the same on all nodes
   */
  public EndedSessions(long sessionTimeoutNanos) {
    this.sessionTimeoutNanos = sessionTimeoutNanos;
  }

  /**
   * Applies committed metadata. Older versions, which a node sees when it rereads its log, are
   * ignored.
   *
   * @param offset the offset of this metadata
   * @param nowNanos monotonic time in nanoseconds
   */
  public void applyMetadata(long offset, Collection<RegisteredBroker> brokers, long nowNanos) {
    if (offset < metadataOffset) {
      return;
    }
    metadataOffset = offset;
    for (RegisteredBroker broker : brokers) {
      UUID previousIncarnation = incarnationsByBrokerId.put(broker.id(), broker.incarnation());
      if (previousIncarnation != null && !previousIncarnation.equals(broker.incarnation())) {
        recordSessionEnd(previousIncarnation, nowNanos + sessionTimeoutNanos);
      }
      if (broker.revoked()) {
        // A node whose session has not timed out, as after a broken link, may still be alive, with
        // a lease that lasts up to a session timeout.
        recordSessionEnd(
            broker.incarnation(),
            broker.hasSessionExpired() ? nowNanos : nowNanos + sessionTimeoutNanos);
      }
    }
  }

  /**
   * Records by when an incarnation's last lease expires, unless an earlier time is already known.
   */
  private void recordSessionEnd(UUID incarnation, long expiryNanos) {
    leaseExpiryNanos.merge(incarnation, expiryNanos, Math::min);
  }

  /** Returns whether the incarnation's lease has expired and can never be renewed. */
  public boolean hasEnded(UUID incarnation, long nowNanos) {
    Long expiryNanos = leaseExpiryNanos.get(incarnation);
    return expiryNanos != null && nowNanos >= expiryNanos;
  }
}
