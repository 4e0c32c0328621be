package io.tidemark.internal.quorum;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.NodeIdentity;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Decides whether this node may talk to a peer, by checking that the peer belongs to the same
 * cluster and does not run on a clone of a node's data directory.
 *
 * <p>The cluster ID keeps out the nodes of other clusters, as in KIP-595. But a clone, such as a
 * staging node started from a snapshot of a production disk, has the same IDs as a node that has
 * legitimately moved to a new address. This check accepts a move only if at least half of the
 * peer's configured voter addresses belong to this node's configured voters or to registered
 * brokers, and the original no longer appears to run at the old address.
 *
 * @param image this node's committed metadata
 * @param lastSeenAddresses the address from which the quorum last accepted a message of each
 *     broker. The metadata alone is not enough, because a voter's new address may be committed only
 *     once that voter takes part again
 * @param isQuorumHealthy whether this node's quorum has recently committed a record. Only then can
 *     the metadata be trusted to show whether the original node still runs
 * @param isEndorsedByVoters whether this node, if it is new, may join the peer's cluster although
 *     their configured voters differ, because most of the other voters in its own settings are in
 *     that cluster or in none yet
 */
public record ClusterIdentityCheck(
    NodeIdentity self,
    MetadataImage image,
    Map<Integer, String> lastSeenAddresses,
    boolean isQuorumHealthy,
    boolean isEndorsedByVoters)
    implements IdentityCheck {
  private static final String FORK_ADVICE =
      "stop the copy, and make it a cluster of its own with 'tidemark quorum fork'";

  @Override
  public Optional<Rejection> check(NodeIdentity peer) {
    return check(peer, /* wasContacted= */ false);
  }

  /**
   * Checks a client or another node, and returns the reason to reject it, if there is one.
   *
   * @param wasContacted whether this node contacted the peer first. The check is then more lenient,
   *     because this node's metadata may be too old to know the peer
   */
  public Optional<Rejection> check(NodeIdentity peer, boolean wasContacted) {
    if (!peer.belongsToNode()) {
      return self.cluster() == null || self.isSameOrSuccessorOf(peer)
          ? Optional.empty()
          : rejectAsForeign(peer);
    }
    boolean hasOtherGeneration =
        self.cluster() != null
            && peer.cluster() != null
            && self.generation() != peer.generation()
            && Math.min(self.generation(), peer.generation()) != NodeIdentity.ANY_GENERATION;
    return hasOtherGeneration ? rejectAsForeign(peer) : checkMember(peer, wasContacted);
  }

  /**
   * Checks the sender of a quorum message. Unlike {@link #check}, this accepts peers from before or
   * after a forced recovery, which {@link StaleDirectoryCheck} then handles.
   */
  public Optional<Rejection> checkMember(NodeIdentity peer, boolean wasContacted) {
    if (self.cluster() != null
        && peer.cluster() != null
        && !peer.cluster().equals(self.cluster())) {
      return rejectAsForeign(peer);
    }
    if (!wasContacted && isRecoveredAtUnknownAddress(peer)) {
      return rejectTemporarily(
          peer, "has had a forced recovery, and this node's tidemark.controller.voters lacks it");
    }
    if (self.cluster() == null) {
      return checkAsNewNode(peer, wasContacted);
    }
    UUID ownDirectory =
        requireNonNull(self.directory(), "the cluster ID is stored in the directory");
    if (ownDirectory.equals(peer.directory())) {
      return peer.address().equals(self.address())
          ? Optional.empty()
          : rejectAsClone(peer, self.address());
    }
    RegisteredBroker registration = image.brokers().get(peer.id());
    if (registration != null && hasRunInClonedCluster(peer, registration)) {
      return rejectPermanently(
          peer,
          "runs on a copy of its directory that was used in another cluster; give it the original or an empty directory, or "
              + FORK_ADVICE);
    }
    if (registration != null && registration.address().equals(peer.address())) {
      return Optional.empty();
    }
    if (registration != null && hasNewerGeneration(peer) && !hasUnregisteredVoterAddress(peer)) {
      return rejectAsClone(peer, registration.address());
    }
    if (registration != null && registration.directoryId().equals(peer.directory())) {
      return checkAddressChange(peer, registration);
    }
    if (wasContacted || hasUnregisteredVoterAddress(peer) || countKnownVoters(peer) > 0) {
      return Optional.empty();
    }
    return rejectPermanently(
        peer,
        "has no node of %s in tidemark.controller.voters; correct that setting, or %s"
            .formatted(self.describeCluster(), FORK_ADVICE));
  }

  /**
   * Returns whether the peer has had a forced quorum recovery at an address that this node's
   * settings lack. Without metadata, this node cannot tell such a peer from a recovered clone.
   */
  private boolean isRecoveredAtUnknownAddress(NodeIdentity peer) {
    return hasNewerGeneration(peer)
        && image.brokers().isEmpty()
        && peer.listsVoter(peer.address())
        && !self.listsVoter(peer.address());
  }

  private boolean hasNewerGeneration(NodeIdentity peer) {
    return self.generation() >= 0 && peer.generation() > self.generation();
  }

  /**
   * Returns whether the peer's directory has been used in a cloned cluster. Its log then has
   * different records under the same epochs, and could win an election by being the longest.
   */
  private boolean hasRunInClonedCluster(NodeIdentity peer, RegisteredBroker registration) {
    NodeIdentity.Registered peerRegistration = peer.registered();
    if (peerRegistration == null
        || peer.generation() != self.generation()
        || !registration.directoryId().equals(peer.directory())
        || peerRegistration.process() == registration.incarnation().getLeastSignificantBits()) {
      return false;
    }
    boolean contradicts =
        registration.epoch() < peerRegistration.until()
            && peerRegistration.epoch() < image.nextOffset();
    boolean comesFromElsewhere =
        registration.address().equals(peer.address())
            && peerRegistration.address() != peer.address().hashCode();
    boolean hasJustMoved =
        peerRegistration.epoch() < registration.epoch()
            && peer.endOffset() >= image.nodes().seenOffset(registration.directoryId());
    return contradicts || (comesFromElsewhere && !hasJustMoved);
  }

  /**
   * Checks a peer while this node has no cluster ID yet. The configured voters must match, because
   * addresses are reused, and an unrelated cluster may still try to reach this one.
   */
  private Optional<Rejection> checkAsNewNode(NodeIdentity peer, boolean wasContacted) {
    long shared = countSharedVoters(peer);
    // That both nodes list this node's address proves nothing, because it may have been reused.
    int sharedByAccident =
        self.listsVoter(self.address()) && peer.listsVoter(self.address()) ? 1 : 0;
    boolean isIntendedPeer =
        wasContacted || self.listsVoter(peer.address()) || shared > sharedByAccident;
    boolean accepts =
        peer.cluster() == null
            ? isIntendedPeer || shared > 0
            : isIntendedPeer && (isEndorsedByVoters || sharesMostVotersWith(peer));
    return accepts
        ? Optional.empty()
        : rejectTemporarily(peer, "has other voters in its settings than this new node");
  }

  /**
   * Checks whether a registered directory at a new address has really moved there, or is a clone.
   */
  private Optional<Rejection> checkAddressChange(NodeIdentity peer, RegisteredBroker registration) {
    boolean originalHasAdvanced =
        peer.endOffset() < image.nodes().seenOffset(registration.directoryId());
    if (2 * countKnownVoters(peer) < peer.voters().size()
        || (originalHasAdvanced && !hasUnregisteredVoterAddress(peer))) {
      return rejectAsClone(peer, registration.address());
    }
    boolean originalStillRuns =
        isQuorumHealthy
            && !registration.fenced()
            && !peer.address().equals(lastSeenAddresses.get(peer.id()));
    return originalStillRuns
        ? rejectTemporarily(peer, "has a directory that still runs at " + registration.address())
        : Optional.empty();
  }

  /** Returns whether the peer's configured voters include most of this node's configured voters. */
  public boolean sharesMostVotersWith(NodeIdentity peer) {
    return 2 * countSharedVoters(peer) > self.voters().size();
  }

  private long countSharedVoters(NodeIdentity peer) {
    return self.voters().stream().filter(peer.voters()::contains).count();
  }

  /**
   * Returns whether the peer's address is among this node's configured voters, and no broker is
   * registered at that address.
   */
  private boolean hasUnregisteredVoterAddress(NodeIdentity peer) {
    return self.listsVoter(peer.address())
        && image.brokers().values().stream().noneMatch(it -> it.address().equals(peer.address()));
  }

  /**
   * Counts the peer's configured voter addresses that this node knows from its own settings or from
   * the registered brokers.
   */
  private long countKnownVoters(NodeIdentity peer) {
    Set<Integer> knownAddressHashes = new HashSet<>(self.voters());
    knownAddressHashes.add(self.address().hashCode());
    image.brokers().values().forEach(it -> knownAddressHashes.add(it.address().hashCode()));
    if (!hasUnregisteredVoterAddress(peer)) {
      // The peer's own address proves nothing, because a clone may have taken over the address of a
      // stopped node.
      knownAddressHashes.remove(peer.address().hashCode());
    }
    return peer.voters().stream().filter(knownAddressHashes::contains).count();
  }

  private Optional<Rejection> rejectAsForeign(NodeIdentity peer) {
    return rejectPermanently(
        peer,
        "belongs to %s, but the node at %s to %s; check the addresses and directories in their settings"
            .formatted(peer.describeCluster(), self.address(), self.describeCluster()));
  }

  private static Optional<Rejection> rejectAsClone(NodeIdentity peer, String originalAddress) {
    return rejectPermanently(
        peer,
        "runs on a copy of the directory at %s; %s. If a voter has moved, name its new address in tidemark.controller.voters on all nodes"
            .formatted(originalAddress, FORK_ADVICE));
  }

  private static Optional<Rejection> rejectPermanently(NodeIdentity peer, String reason) {
    return reject(peer, /* isPermanent= */ true, reason);
  }

  private static Optional<Rejection> rejectTemporarily(NodeIdentity peer, String reason) {
    return reject(peer, /* isPermanent= */ false, reason);
  }

  private static Optional<Rejection> reject(NodeIdentity peer, boolean isPermanent, String reason) {
    String peerName =
        peer.belongsToNode() ? "node " + peer.id() + " at " + peer.address() : "the client";
    return Optional.of(new Rejection(peerName + " " + reason, isPermanent));
  }
}
