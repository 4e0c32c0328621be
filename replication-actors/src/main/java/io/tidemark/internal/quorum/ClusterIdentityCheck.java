package io.tidemark.internal.quorum;

import java.util.UUID;
import static java.util.Objects.requireNonNull;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.NodeIdentity;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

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
 * @param metAt the address from which the quorum last accepted a message of each broker. The
 *     metadata alone is not enough, because a voter's new address may be committed only once that
 *     voter takes part again
 * @param works whether this node's quorum has recently committed a record. Only then can the
 *     metadata be trusted to show whether the original node still runs
 * @param isVouched whether this node, if it is new, may join the peer's cluster although their
 *     configured voters differ, because most of the other voters in its own settings are in that
 *     cluster or in none yet
 */
public record ClusterIdentityCheck(
    NodeIdentity self,
    MetadataImage image,
    Map<Integer, String> metAt,
    boolean works,
    boolean isVouched)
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
   * @param wasAsked whether this node contacted the peer first. The check is then more lenient,
   *     because this node's metadata may be too old to know the peer
   */
  public Optional<Rejection> check(NodeIdentity peer, boolean wasAsked) {
    if (!peer.belongsToNode()) {
      return self.cluster() == null || self.continues(peer)
          ? Optional.empty()
          : rejectAsForeign(peer);
    }
    boolean hasOtherGeneration =
        self.cluster() != null
            && peer.cluster() != null
            && self.generation() != peer.generation()
            && Math.min(self.generation(), peer.generation()) != NodeIdentity.ANY_GENERATION;
    return hasOtherGeneration ? rejectAsForeign(peer) : checkMember(peer, wasAsked);
  }

  /**
   * Checks the sender of a quorum message. Unlike {@link #check}, this accepts peers from before or
   * after a forced recovery, which {@link StaleDirectoryCheck} then handles.
   */
  public Optional<Rejection> checkMember(NodeIdentity peer, boolean wasAsked) {
    if (self.cluster() != null
        && peer.cluster() != null
        && !peer.cluster().equals(self.cluster())) {
      return rejectAsForeign(peer);
    }
    if (!wasAsked && isUnknownSurvivor(peer)) {
      return rejectTemporarily(peer, "has had a forced recovery, and this node's tidemark.controller.voters lacks it");
    }
    if (self.cluster() == null) {
      return checkAsNew(peer, wasAsked);
    }
    UUID ownDirectory = requireNonNull(self.directory(), "the cluster ID is stored in the directory");
    if (ownDirectory.equals(peer.directory())) {
      return peer.address().equals(self.address())
          ? Optional.empty()
          : rejectAsClone(peer, self.address());
    }
    RegisteredBroker known = image.brokers().get(peer.id());
    if (known != null && hasRunInClonedCluster(peer, known)) {
      return rejectPermanently(peer,
          "runs on a copy of its directory that was used in another cluster; give it the original or an empty directory, or "
              + FORK_ADVICE);
    }
    if (known != null && known.address().equals(peer.address())) {
      return Optional.empty();
    }
    if (known != null && hasNewerGeneration(peer) && !isExpected(peer)) {
      return rejectAsClone(peer, known.address());
    }
    if (known != null && known.directoryId().equals(peer.directory())) {
      return checkMove(peer, known);
    }
    if (wasAsked || isExpected(peer) || familiarVoters(peer) > 0) {
      return Optional.empty();
    }
    return rejectPermanently(peer,
            "has no node of %s in tidemark.controller.voters; correct that setting, or %s"
                .formatted(self.history(), FORK_ADVICE));
  }

  /**
   * Returns whether the peer has had a forced quorum recovery at an address that this node's
   * settings lack. Without metadata, this node cannot tell such a peer from a recovered clone.
   */
  private boolean isUnknownSurvivor(NodeIdentity peer) {
    return hasNewerGeneration(peer)
        && image.brokers().isEmpty()
        && peer.names(peer.address())
        && !self.names(peer.address());
  }

  private boolean hasNewerGeneration(NodeIdentity peer) {
    return self.generation() >= 0 && peer.generation() > self.generation();
  }

  /**
   * Returns whether the peer's directory has been used in a cloned cluster. Its log then has
   * different records under the same epochs, and could win an election by being the longest.
   */
  private boolean hasRunInClonedCluster(NodeIdentity peer, RegisteredBroker known) {
    NodeIdentity.Registered last = peer.registered();
    if (last == null
        || peer.generation() != self.generation()
        || !known.directoryId().equals(peer.directory())
        || last.process() == known.incarnation().getLeastSignificantBits()) {
      return false;
    }
    boolean contradicts = known.epoch() < last.until() && last.epoch() < image.nextOffset();
    boolean comesFromElsewhere =
        known.address().equals(peer.address()) && last.address() != peer.address().hashCode();
    boolean hasJustMoved =
        last.epoch() < known.epoch()
            && peer.endOffset() >= image.nodes().seenOffset(known.directoryId());
    return contradicts || (comesFromElsewhere && !hasJustMoved);
  }

  /**
   * Checks a peer while this node has no cluster ID yet. The configured voters must match, because
   * addresses are reused, and an unrelated cluster may still try to reach this one.
   */
  private Optional<Rejection> checkAsNew(NodeIdentity peer, boolean wasAsked) {
    long shared = sharedVoters(peer);
    // That both nodes list this node's address proves nothing, because it may have been reused.
    int sharedByAccident = self.names(self.address()) && peer.names(self.address()) ? 1 : 0;
    boolean isMeant = wasAsked || self.names(peer.address()) || shared > sharedByAccident;
    boolean accepts =
        peer.cluster() == null ? isMeant || shared > 0 : isMeant && (isVouched || agreesWith(peer));
    return accepts
        ? Optional.empty()
        : rejectTemporarily(peer, "has other voters in its settings than this new node");
  }

  /** Checks whether a registered directory at a new address has really moved there, or is a clone. */
  private Optional<Rejection> checkMove(NodeIdentity peer, RegisteredBroker known) {
    boolean originalWentOn = peer.endOffset() < image.nodes().seenOffset(known.directoryId());
    if (2 * familiarVoters(peer) < peer.voters().size() || (originalWentOn && !isExpected(peer))) {
      return rejectAsClone(peer, known.address());
    }
    boolean originalStillRuns = works && !known.fenced() && !peer.address().equals(metAt.get(peer.id()));
    return originalStillRuns
        ? rejectTemporarily(peer, "has a directory that still runs at " + known.address())
        : Optional.empty();
  }

  /** Returns whether the peer's configured voters include most of this node's configured voters. */
  public boolean agreesWith(NodeIdentity peer) {
    return 2 * sharedVoters(peer) > self.voters().size();
  }

  private long sharedVoters(NodeIdentity peer) {
    return self.voters().stream().filter(peer.voters()::contains).count();
  }

  /**
   * Returns whether the peer's address is among this node's configured voters, and no broker is
   * registered at that address.
   */
  private boolean isExpected(NodeIdentity peer) {
    return self.names(peer.address())
        && image.brokers().values().stream().noneMatch(it -> it.address().equals(peer.address()));
  }

  /** Counts the peer's configured voter addresses that this node knows from its own settings or from the registered brokers. */
  private long familiarVoters(NodeIdentity peer) {
    Set<Integer> known = new HashSet<>(self.voters());
    known.add(self.address().hashCode());
    image.brokers().values().forEach(it -> known.add(it.address().hashCode()));
    if (!isExpected(peer)) {
      // The peer's own address proves nothing, because a clone may have taken over the address of a
      // stopped node.
      known.remove(peer.address().hashCode());
    }
    return peer.voters().stream().filter(known::contains).count();
  }

  private Optional<Rejection> rejectAsForeign(NodeIdentity peer) {
    return rejectPermanently(peer,
        "belongs to %s, but the node at %s to %s; check the addresses and directories in their settings"
            .formatted(peer.history(), self.address(), self.history()));
  }

  private static Optional<Rejection> rejectAsClone(NodeIdentity peer, String original) {
    return rejectPermanently(peer,
        "runs on a copy of the directory at %s; %s. If a voter has moved, name its new address in tidemark.controller.voters on all nodes"
            .formatted(original, FORK_ADVICE));
  }

  private static Optional<Rejection> rejectPermanently(NodeIdentity peer, String reason) {
    return reject(peer, /* isPermanent= */ true, reason);
  }

  private static Optional<Rejection> rejectTemporarily(NodeIdentity peer, String reason) {
    return reject(peer, /* isPermanent= */ false, reason);
  }

  private static Optional<Rejection> reject(NodeIdentity peer, boolean lasts, String reason) {
    String who =
        peer.belongsToNode() ? "node " + peer.id() + " at " + peer.address() : "the client";
    return Optional.of(new Rejection(who + " " + reason, lasts));
  }
}
