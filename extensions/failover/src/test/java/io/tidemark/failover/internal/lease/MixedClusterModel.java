package io.tidemark.failover.internal.lease;

import static io.tidemark.failover.internal.lease.LeaseFixtures.expired;
import static io.tidemark.failover.internal.lease.LeaseFixtures.registeredBroker;

import io.tidemark.common.ErrorCode;
import io.tidemark.failover.internal.lease.ClusterMembershipView.MembershipPhase;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse.SessionConfirmed;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.LongStream;

/**
 * Simulates real failover cores through a network partition whose two sides disagree about a member
 * without fast failover. The controller, Akka's membership and the downing provider are models.
 * After the partition, the controller becomes reachable again before Akka's connections do.
 */
final class MixedClusterModel {
  static final long SECOND = 1_000_000_000L;
  static final long SESSION = 2 * SECOND;
  static final long STABLE_AFTER = 6 * SECOND;

  private static final long PLAIN = 99;
  private static final long PARTITIONED_AT = 4 * SECOND;
  private static final long DETECTED_AT = PARTITIONED_AT + 3 * SECOND;
  private static final long HEALED_AT = PARTITIONED_AT + 4 * STABLE_AFTER;

  /** What one side knows about the plain member. The sides are at most one step apart. */
  enum Phase {
    UNKNOWN,
    JOINING,
    UP,
    EXITING,
    REMOVED
  }

  /**
   * @param withQuorum the nodes from 1 to this one are on the controller's side
   * @param providerAgrees whether the downing provider's strategy keeps the controller's side
   */
  record Scenario(
      int nodes,
      int withQuorum,
      Phase quorumSees,
      Phase othersSee,
      boolean plainWithQuorum,
      boolean providerAgrees) {}

  private final Scenario scenario;
  private final Map<Long, FailoverCore> cores = new HashMap<>();
  private final Set<Long> revoked = new HashSet<>();
  private final Set<Long> stopped = new HashSet<>();

  /** When the opposite side may start the entities of a member that it has removed. */
  private final Map<Long, Long> takenOverAt = new HashMap<>();

  private long now;

  MixedClusterModel(Scenario scenario) {
    this.scenario = scenario;
    for (int id = 1; id <= scenario.nodes(); id++) {
      var node = new FailoverCore.Setup(id, id, "h:" + id, SESSION, STABLE_AFTER);
      var fallback =
          new KeepMajorityFallback(
              node.uid(), node.address(), () -> List.of("h:1", "h:2", "h:3"), 4 * SECOND);
      cores.put(
          node.uid(),
          new FailoverCore(
              node, new SessionLease(), new EndedSessions(SESSION), fallback, /* nowNanos= */ 0));
    }
  }

  /** Returns whether a member ever runs entities that the other side runs, too. */
  boolean runsTwice() {
    for (now = 0; now < HEALED_AT + SECOND; now += SECOND / 4) {
      cores.keySet().stream().filter(it -> !stopped.contains(it)).forEach(this::step);
      for (long member : takenOverAt.keySet()) {
        if (now >= takenOverAt.get(member)
            && runs(member)
            && members().stream().anyMatch(it -> !areOnSameSide(it, member) && runs(it))) {
          return true;
        }
      }
    }
    return false;
  }

  boolean hasTakenOver(long node) {
    return runs(node) && view(node).others().stream().allMatch(OtherMember::reachable);
  }

  private boolean runs(long member) {
    // The plain member may have shards as soon as any coordinator has seen it up.
    return !stopped.contains(member)
        && (member == PLAIN
            ? scenario.quorumSees() == Phase.UP || scenario.othersSee() == Phase.UP
            : now < cores.get(member).leaseExpiryNanos());
  }

  private void step(long node) {
    FailoverCore core = cores.get(node);
    boolean connected = hasQuorum(node) || now < PARTITIONED_AT || now >= HEALED_AT;
    List<FailoverEffect> effects = new ArrayList<>();
    if (connected) {
      effects.addAll(
          core.applyMetadata(now, cores.keySet().stream().map(this::broker).toList(), now));
    }
    effects.addAll(core.handleTimePassed(view(node), now));
    for (FailoverEffect effect : effects) {
      if (effect instanceof FailoverEffect.RenewLease confirm
          && connected
          && !revoked.contains(node)) {
        core.handleRenewalResponse(
            confirm.requestId(), new SessionConfirmed(ErrorCode.NONE, 2_000), now);
      } else if (effect instanceof FailoverEffect.Revoke revoke && connected) {
        revoked.add((long) revoke.request().brokerId());
      } else if (effect instanceof FailoverEffect.Down down) {
        down(node, down.member().uid());
      } else if (effect instanceof FailoverEffect.ShutDownNode) {
        stopped.add(node);
      }
    }
    if (now == DETECTED_AT + STABLE_AFTER && core.downingRule() != DowningRule.QUORUM) {
      members().stream()
          .filter(it -> hasQuorum(it) != scenario.providerAgrees())
          .forEach(it -> down(node, it));
    }
  }

  private void down(long by, long member) {
    if (areOnSameSide(by, member)) {
      stopped.add(member);
    } else {
      takenOverAt.putIfAbsent(
          member, now + (cores.get(by).downingRule() == DowningRule.QUORUM ? 0 : STABLE_AFTER));
    }
  }

  private ClusterMembershipView view(long node) {
    Phase phase = hasQuorum(node) ? scenario.quorumSees() : scenario.othersSee();
    if (phase == Phase.REMOVED && now < SECOND) {
      phase = Phase.EXITING;
    }
    List<OtherMember> others = new ArrayList<>();
    Map<Long, MembershipPhase> plain = new HashMap<>();
    for (long member : members()) {
      if (member == node
          || (!areOnSameSide(node, member) && takenOverAt.containsKey(member))
          || (member == PLAIN && (phase == Phase.UNKNOWN || phase == Phase.REMOVED))) {
        continue;
      }
      boolean reachable = areOnSameSide(node, member) || now < DETECTED_AT;
      others.add(
          new OtherMember(
              "h:" + member,
              member,
              reachable,
              member != PLAIN || phase == Phase.UP,
              member < node));
      if (member == PLAIN) {
        plain.put(member, MembershipPhase.valueOf(phase.name()));
      }
    }
    return new ClusterMembershipView(true, others, Set.of(), plain);
  }

  private RegisteredBroker broker(long node) {
    UUID id = new UUID(9, node);
    RegisteredBroker broker = registeredBroker((int) node, /* epoch= */ 1, id, id);
    if (revoked.contains(node)) {
      return expired(broker).asRevoked();
    }
    boolean hasExpired = !hasQuorum(node) && now >= PARTITIONED_AT + SESSION && now < HEALED_AT;
    return hasExpired ? expired(broker) : broker;
  }

  private List<Long> members() {
    return LongStream.concat(LongStream.rangeClosed(1, scenario.nodes()), LongStream.of(PLAIN))
        .boxed()
        .toList();
  }

  private boolean hasQuorum(long member) {
    return member == PLAIN ? scenario.plainWithQuorum() : member <= scenario.withQuorum();
  }

  private boolean areOnSameSide(long one, long other) {
    return hasQuorum(one) == hasQuorum(other);
  }
}
