package io.tidemark.entities.internal.lease;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.entities.internal.lease.ClusterMembershipView.Observation;
import io.tidemark.entities.internal.lease.ClusterMembershipView.PlainStatus;
import io.tidemark.entities.internal.lease.FailoverEffect.Confirm;
import io.tidemark.entities.internal.lease.FailoverEffect.Down;
import io.tidemark.entities.internal.lease.FailoverEffect.Report;
import io.tidemark.entities.internal.lease.FailoverEffect.Revoke;
import io.tidemark.entities.internal.lease.FailoverEffect.ShutDownNode;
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
  private static final long REVOKE_AGAIN_NANOS = MILLISECONDS.toNanos(200);

  /** For how many session timeouts a member counts as starting after it has joined. */
  private static final int STARTING_SESSIONS = 8;

  /** How many further session timeouts a starting member gets to return after it was fenced. */
  private static final int STARTING_GRACE_SESSIONS = 2;

  /**
   * This node's identity and the timeouts of fast failover.
   *
   * @param uid the UID of this node's actor system
   * @param address the actor system's {@code host:port}
   * @param sessionNanos the session timeout, which is the same on all nodes
   * @param stableAfterNanos the split-brain resolver's {@code stable-after}
   */
  public record Setup(
      int brokerId, long uid, String address, long sessionNanos, long stableAfterNanos) {}

  private final Setup node;
  private final SessionLease lease;
  private final EndedSessions sessions;
  private final KeepMajorityFallback fallback;
  private final LeaseStatusReporter reports;
  private final DowningRuleSelector selector;

  /**
   * How long Akka may report a member as unreachable before this node acts without the quorum
   * having detected a failure.
   */
  private final long unreachableTimeoutNanos;

  /** The last registered broker incarnation of each actor system, by UID. */
  private final Map<Long, UUID> incarnations = new HashMap<>();

  private final Set<Long> downed = new HashSet<>();
  /** The UIDs of the members for which this node has already logged that its network link to them is broken. */
  private final Set<Long> reportedLinks = new HashSet<>();
  /** Measures for how long this node has known each member that registered after it. */
  private final MemberConditionTimer joinedLater = new MemberConditionTimer();
  /** Measures for how long each member has been fenced with an expired session. */
  private final MemberConditionTimer silent = new MemberConditionTimer();
  private final MemberConditionTimer unreachable = new MemberConditionTimer();
  private final MemberConditionTimer unreachableFromHere = new MemberConditionTimer();

  /** The registered brokers, by the UID of their actor system. */
  private Map<Long, RegisteredBroker> brokers = Map.of();

  private long seenAt;
  private long seenOffset;
  /** When this node last requested a revocation, or -1 if it never has. */
  private long revokedAt = -1;

  /** This node's incarnation ID, or null until the quorum has accepted its registration. */
  private @Nullable UUID registered;

  /**
   * Creates the core of a node that has not registered with the controller yet.
   *
   * @param now a monotonic time in nanoseconds, not negative, as in all methods
   */
  public FailoverCore(
      Setup node,
      SessionLease lease,
      EndedSessions sessions,
      KeepMajorityFallback fallback,
      long now) {
    this.node = node;
    this.lease = lease;
    this.sessions = sessions;
    this.fallback = fallback;
    this.unreachableTimeoutNanos = 2 * fallback.stableNanos();
    this.selector = new DowningRuleSelector(node.stableAfterNanos());
    this.reports = new LeaseStatusReporter(node.brokerId(), now);
  }

  /**
   * Applies committed metadata. Older versions, which a node sees when it rereads its log, are
   * ignored.
   *
   * @param offset the offset of this metadata in the metadata log
   */
  public List<FailoverEffect> metadataChanged(
      long offset, Collection<RegisteredBroker> newer, long now) {
    if (offset < seenOffset) {
      return List.of();
    }
    seenOffset = offset;
    sessions.metadataChanged(offset, newer, now);
    Map<Long, RegisteredBroker> byUid = new HashMap<>();
    newer.forEach(broker -> byUid.put(uidOf(broker.incarnation()), broker));
    brokers = byUid;
    byUid.forEach((process, broker) -> incarnations.put(process, broker.incarnation()));
    RegisteredBroker self = brokers.get(node.uid());
    if (registered != null && (self == null || !self.incarnation().equals(registered))) {
      return shutDown("it was unregistered, or another process has registered with its id");
    }
    registered = self == null ? null : self.incarnation();
    if (self != null && self.revoked()) { return shutDown(
            "its lease was revoked, because its heartbeats stopped or another node cannot reach it"); }
return List.of();
  }

  /** Handles the controller's response to a lease renewal ({@link Confirm}). */
  public void confirmed(long requestId, ControllerResponse response, long now) {
    lease.answered(requestId, response, now);
  }

  /** Shuts this node down, because another member has quarantined it permanently. */
  public List<FailoverEffect> quarantined() {
    return shutDown("another node has removed this one from the Akka cluster");
  }

  /** Ends this node's lease permanently, and returns the effects that shut the node down. Further calls return no effects. */
  private List<FailoverEffect> shutDown(String reason) {
    if (lease.isOver()) {
      return List.of();
    }
    lease.end();
    String message =
        "Node %s (%s) terminates its actor system: %s. Other nodes run its entities. Start it again";
    return List.of(
        Report.warning( message.formatted(node.brokerId(), node.address(), reason)),
        new ShutDownNode());
  }

  /** Returns whether the controller quorum or the application's downing provider currently downs failed members. */
  public DowningRule rule() {
    return selector.rule();
  }

  /** Returns the addresses of the other members that may get shards, because entities can run there. */
  public Set<String> ready(ClusterMembershipView cluster) {
    Set<String> ready = new HashSet<>();
    for (OtherMember member : cluster.others()) {
      if (canHostShards(member, cluster)) { ready.add(member.address()); } }
return ready; }

private boolean canHostShards(OtherMember member, ClusterMembershipView cluster) {
PlainStatus statusWithoutFailover = cluster.plain().get(member.uid());
if (statusWithoutFailover != null) {
// A joining member without fast failover gets no shards. Members that do not know it yet
// would take its entities over without the removal margin.
return statusWithoutFailover != PlainStatus.JOINING;
}
return rule() == DowningRule.PROVIDER || is(member, RegisteredBroker::mayHoldLease);
}

  /**
   * Returns the time at which this node's entities must pause unless it is extended, or a negative
   * value if they may not run. See {@link SessionLease}.
   */
  public long leaseEndsAt() {
    if (lease.isOver()) {
      return -1;
    }
    return switch (rule()) {
      case PROVIDER -> seenAt + node.sessionNanos();
      case TRANSITION -> fallback.blocks() ? -1 : lease.endsAt();
      case QUORUM -> fallback.blocks() ? -1 : Math.max(lease.endsAt(), fallback.runsUntil());
    };
  }

  /** Renews this node's lease when that is due, and decides whether to revoke other members' leases, to down them, or to shut this node down. Call it about every 50 ms and after each metadata change. */
  public List<FailoverEffect> timePassed(ClusterMembershipView cluster, long now) {
    List<FailoverEffect> effects = new ArrayList<>();
    if (lease.isOver()) {
      return effects;
    }
    UUID incarnation = registered;
if (incarnation != null) { lease.due(now).ifPresent(id -> effects.add(new Confirm(id, incarnation)));
    }
    boolean leased = lease.isValid(now);
    cluster.uids(this::hasSuccessor).forEach(fallback::replaced);
    fallback.timePassed(cluster, it -> isLost(it, leased, now), leased, now);
    selector.timePassed(cluster, now);
    seenAt = now;
    reports.rule(rule(), cluster, effects);
    if (rule() != DowningRule.PROVIDER) {
      if (fallback.mustRestart()) {
        return shutDown("a network partition separated it from most members for too long");
      }
      if (now >= leaseEndsAt() && selector.isDecisionNear(cluster)) {
        return concede(cluster);
      }
      reports.lease(leased, now, effects);
    }
    observe(cluster, leased, now);
    RegisteredBroker self = brokers.get(node.uid());
    joinedLater.holdsFor(
        cluster.uids(it -> self != null && is(it, other -> other.epoch() > self.epoch())), now);
    if (rule() == DowningRule.QUORUM) {
      reports.fallback(fallback, now, effects);
      takeOver(cluster, now, effects);
    }
    revokeRemoved(leased, now, effects);
    Set<Long> present = cluster.uids(it -> true);
    downed.retainAll(present);
    reportedLinks.retainAll(present);
    incarnations.keySet().removeIf(it -> !present.contains(it) && !brokers.containsKey(it));
    return effects;
  }

  /** Takes the next step towards removing each failed member from the Akka cluster, unless the keep-majority fallback considers that unsafe yet. */
  private void takeOver(ClusterMembershipView cluster, long now, List<FailoverEffect> effects) {
    for (OtherMember member : cluster.others()) {
      if (fallback.removes(member)) {
        down(
            member,
            "it is unreachable, and without a controller quorum the majority of the members decides",
            effects);
      } else if (!fallback.protects(member)) {
        downOrRevoke(member, cluster, now, effects);
      }
    }
  }

  /**
   * Shuts down this node, which has lost its lease in a network partition. It also downs the
   * reachable members without fast failover, which cannot tell that they are on the losing side.
   */
  private List<FailoverEffect> concede(ClusterMembershipView cluster) {
    List<FailoverEffect> effects = new ArrayList<>();
    cluster.others().stream()
        .filter(it -> it.reachable() && cluster.plain().containsKey(it.uid()))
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
  private void revokeRemoved(boolean leased, long now, List<FailoverEffect> effects) {
    for (long uid : selector.removedByProvider(this::canRenewLease)) {
      if (leased) {
        revoke(registeredBroker(uid), registeredBroker(node.uid()), now, effects);
      }
    }
  }

  /** Returns the registration of an actor system that is known to have one. This node has one while its lease is valid, because losing the registration ends the lease. */
private RegisteredBroker registeredBroker(long uid) {
RegisteredBroker broker = brokers.get(uid);
if (broker == null) { throw new IllegalStateException("actor system %s can hold a lease, so it must be registered".formatted(uid)); }
return broker;
}

private boolean canRenewLease(long uid) {
    RegisteredBroker broker = brokers.get(uid);
    return broker != null && !broker.revoked();
  }

  /** Updates the timers that measure how long other members have been fenced or unreachable. They run only while this node has a lease, because otherwise the fault may be this node's own. */
  private void observe(ClusterMembershipView cluster, boolean leased, long now) {
    silent.holdsFor(cluster.uids(it -> leased && is(it, RegisteredBroker::isSilent)), now);
    unreachable.holdsFor(cluster.uids(it -> leased && !it.reachable()), now);
    Set<Observation> observed = leased ? cluster.unreachable() : Set.of();
    unreachableFromHere.holdsFor(
        cluster.uids(it -> observed.contains(new Observation(node.uid(), it.uid()))), now);
  }

  /** Returns whether the member is a registered broker that meets the condition. */
  private boolean is(OtherMember member, Predicate<RegisteredBroker> condition) {
    RegisteredBroker broker = brokers.get(member.uid());
    return broker != null && condition.test(broker);
  }

  /**
   * Returns whether a new process uses the member's address, which proves that the member has
   * exited.
   */
  private boolean hasSuccessor(OtherMember member) {
    return !brokers.containsKey(member.uid())
        && incarnations.containsKey(member.uid())
        && brokers.values().stream().anyMatch(it -> it.address().equals(member.address()));
  }

  /** Returns whether the member's lease has expired and can never be renewed. */
  private boolean isOver(OtherMember member, long now) {
    UUID incarnation = incarnations.get(member.uid());
    return incarnation != null && sessions.isOver(incarnation, now);
  }

  /**
   * Returns whether the quorum considers a member dead. A fenced broker can return, so fencing
   * counts only while this node's own lease shows that its metadata is recent.
   */
  private boolean isLost(OtherMember member, boolean leased, long now) {
    return isOver(member, now) || (leased && is(member, RegisteredBroker::isSilent));
  }

  /** Downs a member that certainly runs no entities any more. If a failed member could still renew its lease, this requests the lease's revocation instead. */
  private void downOrRevoke(
      OtherMember member, ClusterMembershipView cluster, long now, List<FailoverEffect> effects) {
    RegisteredBroker broker = brokers.get(member.uid());
    if (isOver(member, now)) {
      down(member, "its lease is no longer valid", effects);
    } else if (broker == null) {
      if (unreachable.hasLasted(member, unreachableTimeoutNanos)) {
        down(member, "it is unreachable, and the controller quorum does not know it", effects);
      }
    } else if (!broker.revoked() && lease.isValid(now)) {
      revokeIfFailed(member, broker, cluster, now, effects);
    }
  }

  /** Requests the revocation of a member's lease if the member has failed. If only the network link between the member and this node is broken, one of the two loses its lease, possibly this node. */
  private void revokeIfFailed(OtherMember member, RegisteredBroker broker, ClusterMembershipView cluster, long now, List<FailoverEffect> effects) {
RegisteredBroker self = registeredBroker(node.uid());
    if (broker.fenced()) {
      // Being fenced does not justify a revocation by itself. A broker that was wrongly reported
      // dead keeps its session, and a new broker stays fenced until it has read the metadata,
      // however long that takes.
      boolean hasFailed = broker.isSilent() && !mayBeBusyStarting(member, broker);
      if (hasFailed || unreachable.hasLasted(member, unreachableTimeoutNanos)) {
        revoke(broker, self, now, effects);
      }
    } else if (unreachableFromHere.hasLasted(member, unreachableTimeoutNanos)) {
      RegisteredBroker loser = PartialPartitionResolver.loser(self, broker, member, cluster, brokers);
      if (reportedLinks.add(member.uid())) {
        String message =
            "Node %s has not reached node %s for %s s, although both reach the controller."
                + " Node %s will be downed. Check the network between them";
        long seconds = NANOSECONDS.toSeconds(unreachableTimeoutNanos);
        effects.add(
            Report.warning( message.formatted(self.id(), broker.id(), seconds, loser.id())));
      }
      revoke(loser, loser.equals(self) ? broker : self, now, effects);
    }
  }

  /**
   * Returns whether a member that has missed its heartbeats may only be short of CPU time. In the
   * seconds after joining, a JVM starts its replicas and the application, and loads most of their
   * code. The member has hardly any entities yet, so waiting costs little, whereas a revocation
   * would make it start all over again. A member that refused connections has probably crashed.
   */
  private boolean mayBeBusyStarting(OtherMember member, RegisteredBroker broker) {
    boolean isStarting =
        joinedLater.hasLasted(member, 0)
            && !joinedLater.hasLasted(member, STARTING_SESSIONS * node.sessionNanos());
    return isStarting
        && broker.expired()
        && !silent.hasLasted(member, STARTING_GRACE_SESSIONS * node.sessionNanos());
  }

  /**
   * Requests that the controller revoke a broker's lease. All requests of one tick are sent, followed by a pause that protects the controller from repetitions.
   *
   * @param successor a broker that stays in the cluster and can take the entities over
   */
  private void revoke(
      RegisteredBroker broker, RegisteredBroker successor, long now, List<FailoverEffect> effects) {
    if (revokedAt < 0 || now == revokedAt || now - revokedAt >= REVOKE_AGAIN_NANOS) {
      revokedAt = now;
      effects.add(new Revoke(new RevokeLease(broker.id(), successor.id(), seenOffset)));
    }
  }

  private void down(OtherMember member, String reason, List<FailoverEffect> effects) {
    if (downed.add(member.uid())) {
      if (!is(member, RegisteredBroker::shuttingDown)) {
        String message =
            "Node %s removes %s from the cluster: %s. Its entities move to other nodes";
        effects.add(Report.warning( message.formatted(node.brokerId(), member.address(), reason)));
      }
      effects.add(new Down(member));
    }
  }

  /** Returns the UID of the actor system in which that incarnation of a broker runs. */
  public static long uidOf(UUID incarnation) {
    return incarnation.getLeastSignificantBits();
  }
}
