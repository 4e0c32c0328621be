package io.tidemark.internal.broker;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/**
 * Keeps a starting broker fenced until each peer that is in service has reached it once. After a
 * restart with a new IP address, a peer may still have the old address in a DNS cache. The broker's
 * heartbeats arrive nevertheless, so the controller would make it a leader that this peer and its
 * clients cannot reach. A fenced broker may catch up, but neither leads nor joins an ISR.
 *
 * <p>A dead peer delays the start only until the controller has fenced it. The node also reports a
 * peer as reached when it gives up waiting for it.
 *
 * <p>Invariant: once this process has been unfenced, it never asks for the fence again. A peer that
 * starts later has to wait itself.
 */
final class PeerContactTracker {
  private final int self;
  private final long processUid;

  /** The addresses of the peers that have reached this process. */
  private final Set<String> reachedBy = new HashSet<>();

  private boolean hasBeenUnfenced;

  PeerContactTracker(int self, UUID incarnation) {
    this.self = self;
    this.processUid = incarnation.getLeastSignificantBits();
  }

  void recordContact(String peerAddress) {
    reachedBy.add(peerAddress);
  }

  void handleMetadataChange(MetadataImage image) {
    RegisteredBroker registration = image.brokers().get(self);
    hasBeenUnfenced |=
        registration != null && registration.uid() == processUid && !registration.fenced();
  }

  /** Returns whether a heartbeat that reports this metadata must ask to stay fenced. */
  boolean wantsFence(MetadataImage image) {
    return !hasBeenUnfenced
        && image.brokers().values().stream()
            .anyMatch(
                it -> it.id() != self && it.isEligible() && !reachedBy.contains(it.address()));
  }
}
