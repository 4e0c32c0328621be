package io.tidemark.cluster.internal.join;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds out that Artery's quarantine has locked this node out of the controller quorum. Artery
 * quarantines a process that has been removed from the Akka cluster, or has been cut off for longer
 * than its system messages are kept. Only a restart ends a quarantine, so the node would otherwise
 * stay outside for ever after the network has recovered. This class performs no I/O.
 *
 * <p>Invariant: a node counts as locked out only while it has no controller and a quarantine
 * separates it from a running peer. So the nodes that have the quorum never restart because of a
 * quarantine, and neither does a node whose peers are dead.
 */
final class QuarantineCheck {
  /** Longer than an election takes, and than a removed peer needs to shut down. */
  static final long LOCKOUT_NANOS = SECONDS.toNanos(10);

  /** A peer repeats its notice several times within this time. */
  private static final long NOTICE_NANOS = SECONDS.toNanos(5);

  /** When each peer, by {@code host:port}, has last shown a quarantine between it and this node. */
  private final Map<String, Long> lastEvidenceNanos = new HashMap<>();

  private long lastHealthyNanos;

  QuarantineCheck(long nowNanos) {
    this.lastHealthyNanos = nowNanos;
  }

  /** Records that these peers are running, and that they or this node have set a quarantine. */
  void recordQuarantine(Collection<String> peers, long nowNanos) {
    peers.forEach(peer -> lastEvidenceNanos.put(peer, nowNanos));
  }

  /** Returns the peers that lock this node out, or an empty list. Call it regularly. */
  List<String> findLockout(boolean hasController, long nowNanos) {
    lastEvidenceNanos.values().removeIf(time -> nowNanos - time >= NOTICE_NANOS);
    if (hasController || lastEvidenceNanos.isEmpty()) {
      lastHealthyNanos = nowNanos;
    }
    return nowNanos - lastHealthyNanos < LOCKOUT_NANOS
        ? List.of()
        : lastEvidenceNanos.keySet().stream().sorted().toList();
  }
}
