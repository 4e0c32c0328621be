package io.tidemark.internal.controller.member;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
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
  private static final long WORKS_NANOS = SECONDS.toNanos(10);

  /**
   * How long a new node waits for a cluster with the same voter settings before it considers
   * joining a cluster with different ones.
   */
  private static final long CHOICE_NANOS = SECONDS.toNanos(2);

  private final ControllerReplicaComponents parts;
  private final Supplier<MetadataImage> image;
  private final List<Integer> voters;
  private final ClusterIdMajorityCheck majorityCheck;

  /**
   * The cluster that a new node has accepted, used until its directory or metadata has a cluster
   * ID.
   */
  private @Nullable UUID chosenClusterId;

  /** When a new node stops waiting for a cluster with the same voter settings. */
  private long chooseAt = NEVER;

  /**
   * The highest metadata offset seen so far; -1 before the log is recovered. It starts at the
   * recovered log's end, so that replaying old records is not mistaken for a working quorum.
   */
  private long knownOffset = -1;

  private long worksUntil;
  /** The address from which each registered broker last sent an accepted message, by broker ID. */
  private PMap<Integer, String> metAt = TreePMap.empty();

  QuorumMemberIdentity(ControllerReplicaComponents parts, Supplier<MetadataImage> image) {
    this.parts = parts;
    this.image = image;
    this.majorityCheck = new ClusterIdMajorityCheck(parts.member());
    this.voters = NodeIdentity.hashesOf(parts.member().voterAddresses());
  }

  /**
   * Rebuilds and publishes the identity check. Call this after each change of the log or the
   * metadata.
   */
  void update() {
    LogState log = parts.quorum().log();
    long applied = image.get().nextOffset();
    if (knownOffset < 0 && log != null) {
      knownOffset = Math.max(log.endOffset(), applied);
    } else if (knownOffset >= 0 && applied > knownOffset) {
      knownOffset = applied;
      worksUntil = parts.port().now() + WORKS_NANOS;
    }
    parts.directory().identityChanged(check());
  }

  /** Returns an offset that rises with each commit, and so shows whether the quorum still works. */
  long progress() {
    return knownOffset;
  }

  ClusterIdentityCheck check() {
    return check(false);
  }

  private ClusterIdentityCheck check(boolean isVouched) {
    long now = parts.port().now();
    return new ClusterIdentityCheck(self(), image.get(), metAt, now < worksUntil, isVouched);
  }

  /**
   * Returns whether this node still belongs to no cluster after the wait for one with matching
   * voter settings has elapsed.
   */
  boolean isUndecided() {
    return cluster() == null && parts.port().now() >= chooseAt;
  }

  NodeIdentity self() {
    QuorumMember me = parts.member();
    LogState log = parts.quorum().log();
    RestoreOrigin origin = image.get().backups().origin();
    // Until its restore is finished, a cluster does not present itself as the original's successor,
    // so that the original's clients do not switch to a mere copy.
    var source =
        origin.exists() && !origin.paused()
            ? new NodeIdentity.Restored(origin.root(), origin.sinceMs())
            : null;
    return new NodeIdentity(
        cluster(),
        parts.directory().generation(),
        source,
        me.self(),
        me.directoryId(),
        me.address(),
        voters,
        log == null ? Long.MAX_VALUE : log.endOffset(),
        registered(me));
  }

  /** Returns this node's last registration in the applied metadata, or null if there is none for its current data directory. */
  private NodeIdentity.@Nullable Registered registered(QuorumMember me) {
    var own = image.get().brokers().get(me.self());
    if (own == null || !own.directoryId().equals(me.directoryId())) { return null; } return new NodeIdentity.Registered(
            own.epoch(),
            own.incarnation().getLeastSignificantBits(),
            own.address().hashCode(),
            image.get().nextOffset());
  }

  private @Nullable UUID cluster() {
    UUID stored = parts.directory().clusterId();
    UUID known = stored != null ? stored : image.get().clusterId();
    return known != null ? known : chosenClusterId;
  }

  /**
   * Checks a peer's identity, and returns the rejection, if any. A node without a cluster ID adopts
   * the cluster of the first peer that has one and is accepted.
   */
  Optional<IdentityCheck.Rejection> meet(NodeIdentity peer, boolean wasAsked) {
    if (cluster() == null) {
      majorityCheck.heard(peer);
    }
    var rejection =
        check(isUndecided() && majorityCheck.vouchFor(peer)).checkMember(peer, wasAsked);
    if (cluster() == null && peer.cluster() != null) {
      chooseAt = Math.min(chooseAt, parts.port().now() + CHOICE_NANOS);
      chosenClusterId = rejection.isEmpty() ? peer.cluster() : null;
    }
    if (rejection.isEmpty()
        && !peer.address().equals(metAt.get(peer.id()))
        && image.get().brokers().containsKey(peer.id())) {
      if (metAt.size() >= BrokerRegistration.MAX_BROKERS) {
// Entries of unregistered brokers are never removed, so start afresh to bound the map.
metAt = TreePMap.empty(); }
      metAt = metAt.plus(peer.id(), peer.address());
    }
    return rejection;
  }
}
