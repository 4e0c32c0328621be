package io.tidemark.entities.internal.lease;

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
  private static final int MAX_KNOWN = 1_000;

  private final long sessionNanos;
  private final Map<UUID, Long> overAt = new Latest();
  private final Map<Integer, UUID> incarnations = new HashMap<>();
  private long seenOffset;

  private static final class Latest extends LinkedHashMap<UUID, Long> {
    @Override
    protected boolean removeEldestEntry(Map.Entry<UUID, Long> eldest) {
      return size() > MAX_KNOWN;
    }
  }

  /**
   * Creates an instance that knows no brokers yet.
   *
   * @param sessionNanos the session timeout, which must be the same on all nodes
   */
  public EndedSessions(long sessionNanos) {
    this.sessionNanos = sessionNanos;
  }

  /**
   * Applies committed metadata. Older versions, which a node sees when it rereads its log, are
   * ignored.
   *
   * @param offset the offset of this metadata
   * @param now monotonic time in nanoseconds
   */
  public void metadataChanged(long offset, Collection<RegisteredBroker> brokers, long now) {
    if (offset < seenOffset) {
      return;
    }
    seenOffset = offset;
    for (RegisteredBroker broker : brokers) {
      UUID before = incarnations.put(broker.id(), broker.incarnation());
      if (before != null && !before.equals(broker.incarnation())) {
        ended(before, now + sessionNanos);
      }
      if (broker.revoked()) {
        // A node whose session has not timed out, as after a broken link, may still be alive, with
        // a lease that lasts up to a session timeout.
        ended(
            broker.incarnation(), broker.isSilent() ? now : now + sessionNanos);
      }
    }
  }

  

  /** Records by when an incarnation's last lease expires, unless an earlier time is already known. */
  private void ended(UUID incarnation, long at) {
    overAt.merge(incarnation, at, Math::min);
  }

  /** Returns whether the incarnation's lease has expired and can never be renewed. */
  public boolean isOver(UUID incarnation, long now) {
    Long at = overAt.get(incarnation);
    return at != null && now >= at;
  }
}
