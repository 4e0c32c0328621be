package io.tidemark.failover.internal.lease;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.failover.internal.lease.ClusterMembershipView.MembershipPhase;
import io.tidemark.failover.internal.lease.ClusterMembershipView.Observation;
import io.tidemark.failover.internal.lease.FailoverEffect.Down;
import io.tidemark.failover.internal.lease.FailoverEffect.ProbeRemoting;
import io.tidemark.failover.internal.lease.FailoverEffect.RenewLease;
import io.tidemark.failover.internal.lease.FailoverEffect.Report;
import io.tidemark.failover.internal.lease.FailoverEffect.Revoke;
import io.tidemark.failover.internal.lease.FailoverEffect.ShutDownNode;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.RevokeLease;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides, on each node, whether the local sharded entities and singletons may run, and which
 * failed members to remove from the Akka cluster. It performs no I/O, and returns {@link
 * FailoverEffect}s for an actor to carry out.
 *
 * <p>Akka's split-brain resolver must wait for a long time before it can assume that an unreachable
 * member has stopped. Here, entities run only while their node holds a short lease from the
 * controller quorum. A node that cannot renew its lease pauses its entities. Another member then
 * asks the quorum to revoke the lease permanently, and downs the node in the Akka cluster. A node
 * that learns of its own revocation shuts down.
 *
 * <p>Invariant: a member is removed only when its lease has ended permanently, or when it never had
 * one, so its entities have stopped before they start elsewhere. There are two exceptions: while
 * the quorum is unavailable, the larger side of a network partition may remove the smaller side
 * ({@link KeepMajorityFallback}), and the application's downing provider decides while some members
 * lack fast failover (see {@link DowningRuleSelector}).
 */
public final class FailoverCore {
  /** The interval between ticks, unless the node can rest (see {@link #nextTickNanos}). */
  public static final long TICK_NANOS = MILLISECONDS.toNanos(50);

  private static final long REVOKE_BACKOFF_NANOS = MILLISECONDS.toNanos(200);

  /** For how many session timeouts Akka may report a starting member as unreachable. */
  private static final int STARTING_MEMBER_SESSION_TIMEOUTS = 2;

  /**
   * For how many stable periods a starting member may stay without a session although Akka reaches
   * it. Its broker probably hangs then, and its entities would otherwise wait forever.
   */
  private static final int STARTING_MEMBER_STABLE_PERIODS = 6;

  /**
   * This node's identity and the timeouts of fast failover.
   *
   * @param uid the UID of this node's actor system
   * @param address the actor system's {@code host:port}
   * @param sessionTimeoutNanos the session timeout, which is the same on all nodes
   * @param stableAfterNanos the split-brain resolver's {@code stable-after}
   */
  public record Setup(
      int brokerId, long uid, String address, long sessionTimeoutNanos, long stableAfterNanos) {}

  private final Setup node;
  private final SessionLease lease;
  private final EndedSessions endedSessions;
  private final KeepMajorityFallback fallback;
  private final LeaseStatusReporter statusReporter;
  private final DowningRuleSelector ruleSelector;

  /**
   * How long Akka may report a member as unreachable before this node acts without the quorum
   * having detected a failure.
   */
  private final long unreachableTimeoutNanos;

  /** The last registered broker incarnation of each actor system, by UID. */
  private final Map<Long, UUID> incarnations = new HashMap<>();

  private final Set<Long> downedUids = new HashSet<>();

  /**
   * The UIDs of the members for which this node has already logged that its network link to them is
   * broken.
   */
  private final Set<Long> reportedBrokenLinks = new HashSet<>();

  /**
   * Whether a probe has found the remoting port blocked, for each member that was probed since it
   * became unreachable from here. One probe is enough, and more could fill a busy port's backlog.
   */
  private final Map<Long, Boolean> isPortBlockedByUid = new HashMap<>();

  /** Measures for how long each member has been fenced with an expired session. */
  private final MemberConditionTimer sessionExpiredTimer = new MemberConditionTimer();

  private final MemberConditionTimer unreachableTimer = new MemberConditionTimer();
  private final MemberConditionTimer unreachableFromHereTimer = new MemberConditionTimer();

  /** The registered brokers, by the UID of their actor system. */
  private Map<Long, RegisteredBroker> brokers = Map.of();

  private long lastTickNanos;
  private long metadataOffset;

  /** When this node last requested a revocation, or -1 if it never has. */
  private long lastRevokeRequestNanos = -1;

  /**
   * Until this time, the other members may still be reconnecting after an outage that has affected
   * this node too. TCP's retransmissions can delay that for much longer than the outage's end.
   */
  private long reconnectingUntilNanos;

  /** This node's incarnation ID, or null until the quorum has accepted its registration. */
  private @Nullable UUID ownIncarnation;

  /**
   * Creates the core of a node that has not registered with the controller yet.
   *
   * @param nowNanos a monotonic time in nanoseconds, not negative, as in all methods
   */
  public FailoverCore(
      Setup node,
      SessionLease lease,
      EndedSessions endedSessions,
      KeepMajorityFallback fallback,
      long nowNanos) {
    this.node = node;
    this.lease = lease;
    this.endedSessions = endedSessions;
    this.fallback = fallback;
    this.unreachableTimeoutNanos = 2 * fallback.stablePeriodNanos();
    this.ruleSelector = new DowningRuleSelector(node.stableAfterNanos());
    this.statusReporter = new LeaseStatusReporter(node.brokerId(), nowNanos);
  }

  /**
   * Applies committed metadata. Older versions, which a node sees when it rereads its log, are
   * ignored.
   *
   * @param offset the offset of this metadata in the metadata log
   */
  public List<FailoverEffect> applyMetadata(
      long offset, Collection<RegisteredBroker> currentBrokers, long nowNanos) {
    if (offset < metadataOffset) {
      return List.of();
    }
    metadataOffset = offset;
    endedSessions.applyMetadata(offset, currentBrokers, nowNanos);
    Map<Long, RegisteredBroker> byUid = new HashMap<>();
    currentBrokers.forEach(broker -> byUid.put(uidOf(broker.incarnation()), broker));
    brokers = byUid;
    byUid.forEach((uid, broker) -> incarnations.put(uid, broker.incarnation()));
    RegisteredBroker self = brokers.get(node.uid());
    if (ownIncarnation != null && (self == null || !self.incarnation().equals(ownIncarnation))) {
      return shutDown("it was unregistered, or another process has registered with its id");
    }
    ownIncarnation = self == null ? null : self.incarnation();
    if (self != null && self.revoked()) {
      return shutDown(
          "its lease was revoked, because its heartbeats stopped or another node cannot reach it");
    }
    return List.of();
  }

  /** Handles the controller's response to a lease renewal ({@link RenewLease}). */
  public void handleRenewalResponse(long requestId, ControllerResponse response, long nowNanos) {
    lease.handleRenewalResponse(requestId, response, nowNanos);
  }

  /** Handles the result of a {@link ProbeRemoting}, unless the member has been reached since. */
  public void handleProbeResult(long uid, boolean isBlocked) {
    isPortBlockedByUid.replace(uid, isBlocked);
  }

  /** Shuts this node down, because another member has quarantined it permanently. */
  public List<FailoverEffect> handleQuarantine() {
    return shutDown("another node has removed this one from the Akka cluster");
  }

  /**
   * Ends this node's lease permanently, and returns the effects that shut the node down. Further
   * calls return no effects.
   */
  private List<FailoverEffect> shutDown(String reason) {
    if (lease.hasEndedPermanently()) {
      return List.of();
    }
    lease.end();
    String message =
        "Node %s (%s) terminates its actor system: %s. Other nodes run its entities. Start it again";
    return List.of(
        Report.warning(message.formatted(node.brokerId(), node.address(), reason)),
        new ShutDownNode());
  }

  /**
   * Returns whether the controller quorum or the application's downing provider currently downs
   * failed members.
   */
  public DowningRule downingRule() {
    return ruleSelector.rule();
  }

  /**
   * Returns the addresses of the other members that may get shards, because entities can run there.
   */
  public Set<String> readyMemberAddresses(ClusterMembershipView cluster) {
    Set<String> ready = new HashSet<>();
    for (OtherMember member : cluster.others()) {
      if (canHostShards(member, cluster)) {
        ready.add(member.address());
      }
    }
    return ready;
  }

  private boolean canHostShards(OtherMember member, ClusterMembershipView cluster) {
    MembershipPhase statusWithoutFailover = cluster.withoutFastFailover().get(member.uid());
    if (statusWithoutFailover != null) {
      // A joining member without fast failover gets no shards. Members that do not know it yet
      // would take its entities over without the removal margin.
      return statusWithoutFailover != MembershipPhase.JOINING;
    }
    return downingRule() == DowningRule.PROVIDER
        || brokerMatches(member, RegisteredBroker::mayHoldLease);
  }

  /**
   * Returns the time at which this node's entities must pause unless it is extended, or a negative
   * value if they may not run. See {@link SessionLease}.
   */
  public long leaseExpiryNanos() {
    if (lease.hasEndedPermanently()) {
      return -1;
    }
    return switch (downingRule()) {
      case PROVIDER -> lastTickNanos + node.sessionTimeoutNanos();
      case TRANSITION -> fallback.mustPauseEntities() ? -1 : lease.expiryNanos();
      case QUORUM ->
          fallback.mustPauseEntities()
              ? -1
              : Math.max(lease.expiryNanos(), fallback.runsWithoutLeaseUntilNanos());
    };
  }

  /**
   * Renews this node's lease when that is due, and decides whether to revoke other members' leases,
   * to down them, or to shut this node down. Call it at {@link #nextTickNanos}, and after each
   * change of the metadata or the membership and each response to a renewal.
   */
  public List<FailoverEffect> handleTimePassed(ClusterMembershipView cluster, long nowNanos) {
    List<FailoverEffect> effects = new ArrayList<>();
    if (lease.hasEndedPermanently()) {
      return effects;
    }
    UUID incarnation = ownIncarnation;
    if (incarnation != null) {
      boolean isStarting = !registeredBroker(node.uid()).started();
      boolean missedResponse = lease.isLastRenewalUnanswered();
      lease
          .startRenewalIfDue(nowNanos)
          .ifPresent(
              id -> effects.add(new RenewLease(id, incarnation, isStarting, missedResponse)));
    }
    boolean hasLease = lease.isValid(nowNanos);
    cluster.uidsWhere(this::isReplacedByNewProcess).forEach(fallback::markExited);
    fallback.update(cluster, it -> isConsideredDead(it, hasLease, nowNanos), hasLease, nowNanos);
    ruleSelector.update(cluster, nowNanos);
    lastTickNanos = nowNanos;
    statusReporter.reportDowningRule(downingRule(), cluster, effects);
    if (downingRule() != DowningRule.PROVIDER) {
      if (fallback.mustRestart()) {
        return shutDown("a network partition separated it from most members for too long");
      }
      if (nowNanos >= leaseExpiryNanos() && ruleSelector.isProviderAboutToDecide(cluster)) {
        return shutDownLosingSide(cluster);
      }
      statusReporter.reportLease(hasLease, nowNanos, effects);
    }
    updateFailureTimers(cluster, hasLease, nowNanos);
    if (downingRule() == DowningRule.QUORUM) {
      statusReporter.reportFallback(fallback, nowNanos, effects);
      removeFailedMembers(cluster, nowNanos, effects);
    }
    revokeLeasesOfRemovedMembers(hasLease, nowNanos, effects);
    Set<Long> memberUids = cluster.uidsWhere(it -> true);
    downedUids.retainAll(memberUids);
    reportedBrokenLinks.retainAll(memberUids);
    incarnations.keySet().removeIf(it -> !memberUids.contains(it) && !brokers.containsKey(it));
    return effects;
  }

  /**
   * Returns when {@link #handleTimePassed} must be called again. While this node's lease lasts
   * beyond its next renewal and all other members are healthy, nothing but that renewal depends on
   * the time, so the node can rest until then.
   */
  public long nextTickNanos(ClusterMembershipView cluster, long nowNanos) {
    long renewalNanos = lease.nextRenewalNanos();
    boolean mayRest =
        downingRule() == DowningRule.QUORUM
            && !fallback.mustPauseEntities()
            && lease.isValid(renewalNanos)
            && cluster.others().stream().allMatch(this::isHealthy);
    return mayRest ? renewalNanos : nowNanos + TICK_NANOS;
  }

  private boolean isHealthy(OtherMember member) {
    return member.reachable() && brokerMatches(member, it -> !it.fenced() && !it.revoked());
  }

  /**
   * Takes the next step towards removing each failed member from the Akka cluster, unless the
   * keep-majority fallback considers that unsafe yet.
   */
  private void removeFailedMembers(
      ClusterMembershipView cluster, long nowNanos, List<FailoverEffect> effects) {
    for (OtherMember member : cluster.others()) {
      if (fallback.shouldDown(member)) {
        downMember(
            member,
            "it is unreachable, and without a controller quorum the majority of the members decides",
            effects);
      } else if (!fallback.mustDelayTakeover(member)) {
        downOrRevoke(member, cluster, nowNanos, effects);
      }
    }
  }

  /**
   * Shuts down this node, which has lost its lease in a network partition. It also downs the
   * reachable members without fast failover, which cannot tell that they are on the losing side.
   */
  private List<FailoverEffect> shutDownLosingSide(ClusterMembershipView cluster) {
    List<FailoverEffect> effects = new ArrayList<>();
    cluster.others().stream()
        .filter(it -> it.reachable() && cluster.withoutFastFailover().containsKey(it.uid()))
        .forEach(it -> effects.add(new Down(it)));
    effects.addAll(
        shutDown(
            "it lost its lease in a network partition while fast failover was being added or removed"));
    return effects;
  }

  /**
   * Revokes the leases of the members that the downing provider has removed. Such a member could
   * otherwise renew its lease when the network partition heals, and run entities that have moved.
   */
  private void revokeLeasesOfRemovedMembers(
      boolean hasLease, long nowNanos, List<FailoverEffect> effects) {
    for (long uid : ruleSelector.removedByProvider(this::canRenewLease)) {
      if (hasLease) {
        requestRevocation(registeredBroker(uid), registeredBroker(node.uid()), nowNanos, effects);
      }
    }
  }

  /**
   * Returns the registration of an actor system that is known to have one. This node has one while
   * its lease is valid, because losing the registration ends the lease.
   */
  private RegisteredBroker registeredBroker(long uid) {
    RegisteredBroker broker = brokers.get(uid);
    if (broker == null) {
      throw new IllegalStateException(
          "actor system %s can hold a lease, so it must be registered".formatted(uid));
    }
    return broker;
  }

  private boolean canRenewLease(long uid) {
    RegisteredBroker broker = brokers.get(uid);
    return broker != null && !broker.revoked();
  }

  /**
   * Updates the timers that measure how long other members have been fenced or unreachable. They
   * run only while this node has a lease, because otherwise the fault may be this node's own.
   */
  private void updateFailureTimers(ClusterMembershipView cluster, boolean hasLease, long nowNanos) {
    sessionExpiredTimer.update(
        cluster.uidsWhere(it -> hasLease && brokerMatches(it, RegisteredBroker::hasSessionExpired)),
        nowNanos);
    unreachableTimer.update(cluster.uidsWhere(it -> hasLease && !it.reachable()), nowNanos);
    boolean reachesNobody = PartialPartitionResolver.reachesNobody(node.uid(), cluster, brokers);
    if (reachesNobody || (!hasLease && !cluster.uidsWhere(it -> !it.reachable()).isEmpty())) {
      reconnectingUntilNanos = nowNanos + unreachableTimeoutNanos;
    }
    Set<Observation> observed = hasLease && !reachesNobody ? cluster.unreachable() : Set.of();
    Set<Long> unreachableFromHere =
        cluster.uidsWhere(it -> observed.contains(new Observation(node.uid(), it.uid())));
    unreachableFromHereTimer.update(unreachableFromHere, nowNanos);
    isPortBlockedByUid.keySet().retainAll(unreachableFromHere);
  }

  /** Returns whether the member is a registered broker that meets the condition. */
  private boolean brokerMatches(OtherMember member, Predicate<RegisteredBroker> condition) {
    RegisteredBroker broker = brokers.get(member.uid());
    return broker != null && condition.test(broker);
  }

  /**
   * Returns whether a new process uses the member's address, which proves that the member has
   * exited.
   */
  private boolean isReplacedByNewProcess(OtherMember member) {
    return !brokers.containsKey(member.uid())
        && incarnations.containsKey(member.uid())
        && brokers.values().stream().anyMatch(it -> it.address().equals(member.address()));
  }

  /** Returns whether the member's lease has expired and can never be renewed. */
  private boolean hasSessionEnded(OtherMember member, long nowNanos) {
    UUID incarnation = incarnations.get(member.uid());
    return incarnation != null && endedSessions.hasEnded(incarnation, nowNanos);
  }

  /**
   * Returns whether the quorum considers a member dead. A fenced broker can return, so fencing
   * counts only while this node's own lease shows that its metadata is recent.
   */
  private boolean isConsideredDead(OtherMember member, boolean hasLease, long nowNanos) {
    return hasSessionEnded(member, nowNanos)
        || (hasLease && brokerMatches(member, RegisteredBroker::hasSessionExpired));
  }

  /**
   * Downs a member that certainly runs no entities any more. If a failed member could still renew
   * its lease, this requests the lease's revocation instead.
   */
  private void downOrRevoke(
      OtherMember member,
      ClusterMembershipView cluster,
      long nowNanos,
      List<FailoverEffect> effects) {
    RegisteredBroker broker = brokers.get(member.uid());
    if (hasSessionEnded(member, nowNanos)) {
      downMember(member, "its lease is no longer valid", effects);
    } else if (broker == null) {
      if (unreachableTimer.hasLasted(member, unreachableTimeoutNanos)) {
        downMember(
            member, "it is unreachable, and the controller quorum does not know it", effects);
      }
    } else if (!broker.revoked() && lease.isValid(nowNanos)) {
      revokeIfFailed(member, broker, cluster, nowNanos, effects);
    }
  }

  /**
   * Requests the revocation of a member's lease if the member has failed. If only the network link
   * between the member and this node is broken, one of the two loses its lease, possibly this node.
   */
  private void revokeIfFailed(
      OtherMember member,
      RegisteredBroker broker,
      ClusterMembershipView cluster,
      long nowNanos,
      List<FailoverEffect> effects) {
    RegisteredBroker self = registeredBroker(node.uid());
    if (broker.fenced()) {
      // Being fenced does not justify a revocation by itself. A broker that was wrongly reported
      // dead keeps its session, and a new broker stays fenced until it has read the metadata,
      // however long that takes.
      boolean hasFailed = broker.hasSessionExpired() && !mayBeBusyStarting(member, broker);
      if (hasFailed || unreachableTimer.hasLasted(member, unreachableTimeoutNanos)) {
        requestRevocation(broker, self, nowNanos, effects);
      }
    } else if (unreachableFromHereTimer.hasLasted(member, unreachableTimeoutNanos)) {
      RegisteredBroker loser =
          PartialPartitionResolver.chooseNodeToDown(self, broker, member, cluster, brokers);
      if (reportedBrokenLinks.add(member.uid())) {
        String message =
            "Node %s has not reached node %s for %s s, although both reach the controller."
                + " Node %s will be downed. Check the network between them";
        long seconds = NANOSECONDS.toSeconds(unreachableTimeoutNanos);
        effects.add(Report.warning(message.formatted(self.id(), broker.id(), seconds, loser.id())));
      }
      requestRevocation(loser, loser.equals(self) ? broker : self, nowNanos, effects);
    } else if (hasRemotingFailed(member, broker, cluster, nowNanos)) {
      if (reportedBrokenLinks.add(member.uid())) {
        String message =
            "Node %s reaches the controller, but several nodes cannot reach it through Akka's"
                + " remoting, so it will be downed. Check the network to %s";
        effects.add(Report.warning(message.formatted(broker.id(), member.address())));
      }
      requestRevocation(broker, self, nowNanos, effects);
    } else if (nowNanos >= reconnectingUntilNanos
        && unreachableFromHereTimer.hasLasted(member, 0)
        && isPortBlockedByUid.putIfAbsent(member.uid(), false) == null) {
      effects.add(new ProbeRemoting(member));
    }
  }

  /**
   * Returns whether Akka's remoting has failed for this member alone. Its heartbeats and lease
   * renewals take another connection, so its session does not expire, although its entities are
   * unreachable. Unlike with a single broken link, it is clear at once which node has to go.
   *
   * <p>Akka's heartbeats also stop while slow serializers occupy the member's remoting threads.
   * That passes, so a member whose port accepts connections gets as much time as a broken link.
   */
  private boolean hasRemotingFailed(
      OtherMember member, RegisteredBroker broker, ClusterMembershipView cluster, long nowNanos) {
    // Akka has already waited for some seconds. Together with this time, that exceeds the session
    // timeout, so a paused member keeps the time that the application has allowed it.
    long timeoutNanos =
        Math.max(node.sessionTimeoutNanos() / 2, node.sessionTimeoutNanos() - SECONDS.toNanos(1));
    return broker.started()
        && isPortBlockedByUid.getOrDefault(member.uid(), false)
        && nowNanos >= reconnectingUntilNanos
        && unreachableFromHereTimer.hasLasted(member, timeoutNanos)
        && PartialPartitionResolver.isUnreachableForSeveral(member, cluster, brokers)
        && PartialPartitionResolver.chooseNodeToDown(
                registeredBroker(node.uid()), broker, member, cluster, brokers)
            .equals(broker);
  }

  /**
   * Returns whether a member whose session has expired may only be starting slowly. While a JVM
   * loads and compiles its code on a fraction of a core, each of its threads gets so little CPU
   * time that a heartbeat can take seconds, and a revocation would make it start all over again. A
   * member that has not finished starting therefore needs a second sign of failure: it refused
   * connections, or Akka's more patient failure detector has lost it too.
   */
  private boolean mayBeBusyStarting(OtherMember member, RegisteredBroker broker) {
    boolean hasRefusedConnections = broker.expiredWhileFenced();
    // Akka removes no downed member while another one is unreachable, so waiting for this member
    // would lengthen the failover of the downed one.
    long allowedUnreachableNanos =
        downedUids.isEmpty() ? STARTING_MEMBER_SESSION_TIMEOUTS * node.sessionTimeoutNanos() : 0;
    return !broker.started()
        && !hasRefusedConnections
        && !unreachableTimer.hasLasted(member, allowedUnreachableNanos)
        && !sessionExpiredTimer.hasLasted(
            member, STARTING_MEMBER_STABLE_PERIODS * fallback.stablePeriodNanos());
  }

  /**
   * Requests that the controller revoke a broker's lease. All requests of one tick are sent,
   * followed by a pause that protects the controller from repetitions.
   *
   * @param successor a broker that stays in the cluster and can take the entities over
   */
  private void requestRevocation(
      RegisteredBroker broker,
      RegisteredBroker successor,
      long nowNanos,
      List<FailoverEffect> effects) {
    if (lastRevokeRequestNanos < 0
        || nowNanos == lastRevokeRequestNanos
        || nowNanos - lastRevokeRequestNanos >= REVOKE_BACKOFF_NANOS) {
      lastRevokeRequestNanos = nowNanos;
      effects.add(new Revoke(new RevokeLease(broker.id(), successor.id(), metadataOffset)));
    }
  }

  private void downMember(OtherMember member, String reason, List<FailoverEffect> effects) {
    if (downedUids.add(member.uid())) {
      if (!brokerMatches(member, RegisteredBroker::shuttingDown)) {
        String message =
            "Node %s removes %s from the cluster: %s. Its entities move to other nodes";
        effects.add(Report.warning(message.formatted(node.brokerId(), member.address(), reason)));
      }
      effects.add(new Down(member));
    }
  }

  /** Returns the UID of the actor system in which that incarnation of a broker runs. */
  public static long uidOf(UUID incarnation) {
    return incarnation.getLeastSignificantBits();
  }
}
