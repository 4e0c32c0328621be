package io.tidemark.internal.controller.member;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.controller.node.BrokerRegistration;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.quorum.ClusterIdentityCheck;
import io.tidemark.internal.quorum.model.QuorumMember;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * Builds the {@link NodeIdentity} (cluster ID, broker ID, data directory ID and address) that this
 * node attaches to its messages in the controller quorum, and the {@link ClusterIdentityCheck} with
 * which it rejects nodes of other clusters and nodes on cloned disks. Both depend on the metadata
 * log, so they are rebuilt as the log advances. A node that has no cluster ID yet stays with the
 * first cluster that it accepts.
 */
final class QuorumMemberIdentity {
  /**
   * How long the quorum counts as working after a commit. Even an idle controller commits every two
   * seconds, and the remaining time allows for an election.
   */
  private static final long QUORUM_WORKING_NANOS = SECONDS.toNanos(10);

  /**
   * How long a new node waits for a cluster with the same voter settings before it considers
   * joining a cluster with different ones.
   */
  private static final long CLUSTER_CHOICE_DELAY_NANOS = SECONDS.toNanos(2);

  private final ControllerReplicaComponents components;
  private final Supplier<MetadataImage> image;
  private final List<Integer> voterAddressHashes;
  private final ClusterIdMajorityCheck majorityCheck;

  /**
   * The cluster that a new node has accepted, used until its directory or metadata has a cluster
   * ID.
   */
  private @Nullable UUID chosenClusterId;

  /** When a new node stops waiting for a cluster with the same voter settings. */
  private long choiceDeadlineNanos = NEVER;

  /**
   * The highest metadata offset seen so far; -1 before the log is recovered. It starts at the
   * recovered log's end, so that replaying old records is not mistaken for a working quorum.
   */
  private long highestOffset = -1;

  private long quorumWorksUntilNanos;

  /** The address from which each registered broker last sent an accepted message, by broker ID. */
  private PMap<Integer, String> peerAddresses = TreePMap.empty();

  QuorumMemberIdentity(ControllerReplicaComponents components, Supplier<MetadataImage> image) {
    this.components = components;
    this.image = image;
    this.majorityCheck = new ClusterIdMajorityCheck(components.member());
    this.voterAddressHashes = NodeIdentity.hashesOf(components.member().voterAddresses());
  }

  /**
   * Rebuilds and publishes the identity check. Call this after each change of the log or the
   * metadata.
   */
  void update() {
    LogState log = components.quorum().log();
    long applied = image.get().nextOffset();
    if (highestOffset < 0 && log != null) {
      highestOffset = Math.max(log.endOffset(), applied);
    } else if (highestOffset >= 0 && applied > highestOffset) {
      highestOffset = applied;
      quorumWorksUntilNanos = components.port().now() + QUORUM_WORKING_NANOS;
    }
    components.directory().publishIdentityCheck(identityCheck());
  }

  /** Returns an offset that rises with each commit, and so shows whether the quorum still works. */
  long progressOffset() {
    return highestOffset;
  }

  ClusterIdentityCheck identityCheck() {
    return identityCheck(false);
  }

  private ClusterIdentityCheck identityCheck(boolean hasMajorityForPeer) {
    long nowNanos = components.port().now();
    return new ClusterIdentityCheck(
        self(), image.get(), peerAddresses, nowNanos < quorumWorksUntilNanos, hasMajorityForPeer);
  }

  /**
   * Returns whether this node still belongs to no cluster after the wait for one with matching
   * voter settings has elapsed.
   */
  boolean isUndecided() {
    return clusterId() == null && components.port().now() >= choiceDeadlineNanos;
  }

  NodeIdentity self() {
    QuorumMember member = components.member();
    LogState log = components.quorum().log();
    RestoreOrigin origin = image.get().backups().origin();
    // Until its restore is finished, a cluster does not present itself as the original's successor,
    // so that the original's clients do not switch to a mere copy.
    var restoredFrom =
        origin.exists() && !origin.paused()
            ? new NodeIdentity.Restored(origin.root(), origin.sinceMs())
            : null;
    return new NodeIdentity(
        clusterId(),
        components.directory().generation(),
        restoredFrom,
        member.brokerId(),
        member.directoryId(),
        member.address(),
        voterAddressHashes,
        log == null ? Long.MAX_VALUE : log.endOffset(),
        lastRegistration(member));
  }

  /**
   * Returns this node's last registration in the applied metadata, or null if there is none for its
   * current data directory.
   */
  private NodeIdentity.@Nullable Registered lastRegistration(QuorumMember member) {
    var broker = image.get().brokers().get(member.brokerId());
    if (broker == null || !broker.directoryId().equals(member.directoryId())) {
      return null;
    }
    return new NodeIdentity.Registered(
        broker.epoch(),
        broker.incarnation().getLeastSignificantBits(),
        broker.address().hashCode(),
        image.get().nextOffset());
  }

  private @Nullable UUID clusterId() {
    UUID stored = components.directory().clusterId();
    UUID recordedId = stored != null ? stored : image.get().clusterId();
    return recordedId != null ? recordedId : chosenClusterId;
  }

  /**
   * Checks a peer's identity, and returns the rejection, if any. A node without a cluster ID adopts
   * the cluster of the first peer that has one and is accepted.
   */
  Optional<IdentityCheck.Rejection> checkPeer(NodeIdentity peer, boolean isResponse) {
    if (clusterId() == null) {
      majorityCheck.recordPeer(peer);
    }
    var rejection =
        identityCheck(isUndecided() && majorityCheck.hasMajorityFor(peer))
            .checkMember(peer, isResponse);
    if (clusterId() == null && peer.cluster() != null) {
      choiceDeadlineNanos =
          Math.min(choiceDeadlineNanos, components.port().now() + CLUSTER_CHOICE_DELAY_NANOS);
      chosenClusterId = rejection.isEmpty() ? peer.cluster() : null;
    }
    if (rejection.isEmpty()
        && !peer.address().equals(peerAddresses.get(peer.id()))
        && image.get().brokers().containsKey(peer.id())) {
      if (peerAddresses.size() >= BrokerRegistration.MAX_BROKERS) {
        // Entries of unregistered brokers are never removed, so start afresh to bound the map.
        peerAddresses = TreePMap.empty();
      }
      peerAddresses = peerAddresses.plus(peer.id(), peer.address());
    }
    return rejection;
  }
}
