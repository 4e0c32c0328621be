package io.tidemark.internal.controller.node;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.AddClusterMember;
import io.tidemark.internal.protocol.controller.ControllerRequest.ClaimRecognition;
import io.tidemark.internal.protocol.controller.ControllerRequest.RemoveClusterMembers;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord.RecognizedClusterChanged;
import io.tidemark.internal.protocol.metadata.RecognizedCluster;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Decides on the active controller which Akka cluster counts, and which nodes belong to it.
 *
 * <p>Nodes that cannot reach each other may form two Akka clusters, each of which runs every
 * singleton and sharded entity. The quorum therefore records one {@link RecognizedCluster}. The
 * first node that claims recognition gets it, and others are added when they have exchanged gossip
 * with a member. Another cluster is recognized only when all members of the previous one have
 * stopped or are given up, for example after a restart of all nodes.
 *
 * <p>Nodes learn the decisions from the metadata. A request that is outdated or comes too early
 * changes nothing, and is not an error.
 *
 * <p>Invariant: all valid leases belong to members of one Akka cluster. This does not depend on
 * whether the previous cluster has really stopped.
 */
public final class ClusterRecognition {
  private static final ControllerResponse DONE = new ControllerResponse.Done(ErrorCode.NONE);

  /**
   * How long a member whose host refuses connections must also have sent no heartbeat to count as
   * stopped. A proxy or firewall in front of a running node can refuse connections, too.
   */
  private static final long REFUSAL_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final BrokerSessions sessions;

  /**
   * When this controller last granted a lease. It starts as the time of the controller's election,
   * because no earlier controller can grant a lease after that.
   */
  private long lastLeaseNanos;

  public ClusterRecognition(BrokerSessions sessions, long nowNanos) {
    this.sessions = sessions;
    this.lastLeaseNanos = nowNanos;
  }

  /**
   * Recognizes the sender's cluster if the previous one has ended. If the previous one is running
   * and the sender is a member of another, the sender is excluded.
   */
  public ControllerResponse handleClaim(
      ClaimRecognition request, MetadataBatchBuilder changes, long nowNanos) {
    RecognizedCluster cluster = changes.image().nodes().recognizedCluster();
    Map<Long, RegisteredBroker> brokers = changes.image().brokersByUid();
    if (request.knownEpoch() != cluster.epoch() || !isUndecided(request.uid(), changes)) {
      return DONE;
    }
    // A member without a registration has been replaced by a new process, or was unregistered.
    List<RegisteredBroker> remaining =
        cluster.members().stream()
            .map(brokers::get)
            .filter(Objects::nonNull)
            .filter(member -> !hasStopped(member, request, nowNanos))
            .toList();
    long minSilenceNanos = requiredSilenceNanos(remaining.size(), cluster, request);
    if (remaining.stream().allMatch(it -> isSilentFor(it, minSilenceNanos, nowNanos))) {
      recordCluster(cluster.replacedByClusterOf(request.uid()), changes);
    } else if (request.hasJoined() && remaining.stream().anyMatch(it -> isRunning(it, nowNanos))) {
      recordCluster(cluster.excluding(List.of(request.uid())), changes);
    }
    return DONE;
  }

  /**
   * Adds the sender to the recognized cluster, if its Akka cluster contains a recognized member and
   * it has not been excluded.
   */
  public ControllerResponse addMember(AddClusterMember request, MetadataBatchBuilder changes) {
    RecognizedCluster cluster = changes.image().nodes().recognizedCluster();
    if (cluster.hasMember(request.knownMember()) && isUndecided(request.uid(), changes)) {
      recordCluster(cluster.withMember(request.uid()), changes);
    }
    return DONE;
  }

  /**
   * Excludes the members that Akka has removed. If both sides of a network partition have removed
   * each other, the side whose request arrives first remains the recognized cluster.
   */
  public ControllerResponse removeMembers(
      RemoveClusterMembers request, MetadataBatchBuilder changes) {
    RecognizedCluster cluster = changes.image().nodes().recognizedCluster();
    List<Long> removed = request.removed().stream().filter(cluster::hasMember).toList();
    if (cluster.hasMember(request.uid()) && !removed.isEmpty()) {
      recordCluster(cluster.excluding(removed), changes);
    }
    return DONE;
  }

  /**
   * Records that the broker gets a lease now, and returns empty. Returns a rejection instead if the
   * broker is not in the recognized cluster, or the previous cluster's leases may still be valid.
   * Call this after all other checks of the request.
   */
  Optional<ControllerResponse> grantLease(
      RegisteredBroker broker, MetadataBatchBuilder changes, long nowNanos) {
    RecognizedCluster cluster = changes.image().nodes().recognizedCluster();
    if (!cluster.hasMember(broker.uid())) {
      return Optional.of(
          reject(
              ErrorCode.STALE_BROKER_EPOCH,
              "broker %s is not a member of the Akka cluster that the controller quorum recognizes",
              broker.id()));
    }
    if (cluster.awaitsOldLeases()) {
      if (nowNanos - lastLeaseNanos <= sessionTimeoutNanos()) {
        return Optional.of(
            reject(
                ErrorCode.STALE_BROKER_EPOCH,
                "broker %s gets its lease when the leases of the previous Akka cluster have expired",
                broker.id()));
      }
      recordCluster(cluster.withOldLeasesExpired(), changes);
    }
    lastLeaseNanos = nowNanos;
    return Optional.empty();
  }

  /** Returns the broker IDs of the recognized cluster's members that are known to be running. */
  public Set<Integer> runningMembers(MetadataImage image, long nowNanos) {
    return image.brokers().values().stream()
        .filter(it -> image.nodes().recognizedCluster().hasMember(it.uid()))
        .filter(it -> isRunning(it, nowNanos))
        .map(RegisteredBroker::id)
        .collect(Collectors.toSet());
  }

  /** Returns whether the process is a registered broker, and neither a member nor excluded. */
  private static boolean isUndecided(long uid, MetadataBatchBuilder changes) {
    RecognizedCluster cluster = changes.image().nodes().recognizedCluster();
    return changes.image().brokersByUid().containsKey(uid)
        && !cluster.hasMember(uid)
        && !cluster.excludes(uid);
  }

  /**
   * Returns whether there is evidence beyond missing heartbeats that a member has stopped: its host
   * refuses connections, it has announced its shutdown, or its lease was revoked.
   */
  private boolean hasStopped(RegisteredBroker member, ClaimRecognition request, long nowNanos) {
    if (request.refusingConnections().contains(member.uid())
        && isSilentFor(member, REFUSAL_SILENCE_NANOS, nowNanos)) {
      return true;
    }
    boolean wasStopping = member.shuttingDown() || member.revoked();
    return wasStopping && !sessions.isValid(member.id(), nowNanos);
  }

  /**
   * Returns how long members must have been silent before another cluster may replace them. They
   * may only be behind a network partition, and run singletons until Akka's split-brain resolver
   * downs them. With fast failover, a minority of the members stops as soon as its leases expire.
   */
  private long requiredSilenceNanos(
      int remaining, RecognizedCluster cluster, ClaimRecognition request) {
    boolean isMinority = 2 * remaining < cluster.members().size();
    if (request.hasFastFailover() && isMinority) {
      return sessionTimeoutNanos();
    }
    return Math.max(sessionTimeoutNanos(), TimeUnit.MILLISECONDS.toNanos(request.downingTimeMs()));
  }

  private boolean isSilentFor(RegisteredBroker member, long durationNanos, long nowNanos) {
    return sessions.nanosSinceHeartbeat(member.id(), nowNanos) > durationNanos;
  }

  private boolean isRunning(RegisteredBroker member, long nowNanos) {
    return !member.shuttingDown() && sessions.isKnownToBeAlive(member.id(), nowNanos);
  }

  private long sessionTimeoutNanos() {
    return TimeUnit.MILLISECONDS.toNanos(sessions.timeoutMs());
  }

  /**
   * Writes the new state without the processes that are no longer registered, to bound its size.
   */
  private static void recordCluster(RecognizedCluster cluster, MetadataBatchBuilder changes) {
    Map<Long, RegisteredBroker> brokers = changes.image().brokersByUid();
    changes.add(
        new RecognizedClusterChanged(
            new RecognizedCluster(
                cluster.epoch(),
                cluster.members().stream().filter(brokers::containsKey).toList(),
                cluster.excluded().stream().filter(brokers::containsKey).toList(),
                cluster.awaitsOldLeases())));
  }
}
