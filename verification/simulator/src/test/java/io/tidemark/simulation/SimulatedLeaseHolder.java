package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.NO_TAKEOVER_DURING_LEASE;

import io.tidemark.cluster.internal.join.ClusterJoinCore;
import io.tidemark.failover.internal.lease.ClusterMembershipView;
import io.tidemark.failover.internal.lease.EndedSessions;
import io.tidemark.failover.internal.lease.FailoverCore;
import io.tidemark.failover.internal.lease.FailoverEffect;
import io.tidemark.failover.internal.lease.KeepMajorityFallback;
import io.tidemark.failover.internal.lease.SessionLease;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs the real {@link FailoverCore} on a simulated node. A node may run sharded entities while it
 * holds a lease, a time-limited permission from the controller. The core renews that lease, downs
 * nodes whose leases have ended, and shuts its own node down when others have taken over.
 *
 * <p>This class compares the views of all nodes to check that no node considers a lease ended while
 * its holder considers it valid, which would let an entity run twice. It also runs the real {@link
 * ClusterJoinCore}, and checks that two Akka clusters never hold leases together.
 */
public final class SimulatedLeaseHolder {
  /** The stable period of {@link KeepMajorityFallback}, shorter than on real nodes. */
  public static final long STABLE_NANOS = 3_000 * MS;

  private static final long TICK = 50 * MS;

  /** When the node reports the end of its start, so that faults hit starting nodes too. */
  long caughtUpAt;

  final SimulatedAkkaMember member;
  private final SimulatedBroker broker;
  private final SimulatedNode node;
  private final Simulation sim;
  private final SessionLease lease;
  private final EndedSessions others;
  private final FailoverCore core;
  private final ClusterJoinCore join;
  private MetadataImage metadata = MetadataImage.EMPTY;
  private @Nullable ClusterMembershipView lastView;

  /** Until this time the core rests, as on a real node, unless something changes. */
  private long nextCoreTickNanos;

  SimulatedLeaseHolder(SimulatedBroker broker) {
    this.broker = broker;
    this.node = broker.node();
    this.sim = node.sim;
    long session = sim.topology.controller().sessionTimeout().toNanos();
    long uid = FailoverCore.uidOf(broker.core().incarnation());
    var setup =
        new FailoverCore.Setup(
            node.id, uid, ClusterTopology.address(node.id), session, STABLE_NANOS);
    this.member = new SimulatedAkkaMember(node, uid);
    this.caughtUpAt = sim.now + Math.floorMod(uid, 3) * STABLE_NANOS;
    this.lease = new SessionLease();
    this.others = new EndedSessions(session);
    List<String> voters = sim.topology.voterAddresses();
    var fallback = new KeepMajorityFallback(uid, setup.address(), () -> voters, STABLE_NANOS);
    this.core = new FailoverCore(setup, lease, others, fallback, /* nowNanos= */ 0);
    this.join =
        new ClusterJoinCore(new ClusterJoinCore.Setup(uid, setup.address(), STABLE_NANOS, true));
  }

  void start() {
    node.after(sim.random.below(TICK), Kind.TIMER, "lease tick", this::tick);
  }

  boolean runsEntities() {
    return member.hasJoined() && node.clock() < core.leaseExpiryNanos();
  }

  private void tick() {
    if (!sim.faults.isHealed()) {
      if (member.gossip()) {
        execute(core.handleQuarantine());
      } else if (node.clock() + TICK > nextCoreTickNanos || !member.view().equals(lastView)) {
        tickCore();
      }
      join.decide(metadata, member.joinView(), Set.of(), node.clock()).forEach(this::execute);
    }
    check();
    node.after(TICK, Kind.TIMER, "lease tick", this::tick);
  }

  private void tickCore() {
    lastView = member.view();
    execute(core.handleTimePassed(lastView, node.clock()));
    nextCoreTickNanos = core.nextTickNanos(lastView, node.clock());
  }

  private void execute(ClusterJoinCore.Effect effect) {
    if (effect instanceof ClusterJoinCore.Effect.SendToController send) {
      broker.forwardToController(send.request(), response -> {});
    } else if (effect instanceof ClusterJoinCore.Effect.Restart) {
      sim.coverage.count("excluded-from-akka-cluster");
      // The lease is left to expire, as if the node took long to shut down.
      shutDownNode();
    } else {
      throw new IllegalArgumentException("the simulated members join by themselves: " + effect);
    }
  }

  void imageChanged(MetadataImage image) {
    metadata = image;
    nextCoreTickNanos = 0;
    execute(core.applyMetadata(image.nextOffset(), image.brokers().values(), node.clock()));
    check();
  }

  private void execute(List<FailoverEffect> effects) {
    for (FailoverEffect effect : effects) {
      if (effect instanceof FailoverEffect.RenewLease confirm) {
        confirm(confirm);
      } else if (effect instanceof FailoverEffect.Revoke revoke) {
        broker.forwardToController(
            revoke.request(), response -> sim.coverage.count("revoke-" + response.error()));
      } else if (effect instanceof FailoverEffect.ProbeRemoting probe) {
        // The simulation has no serializers, so only the network makes a member unreachable.
        core.handleProbeResult(probe.member().uid(), /* isBlocked= */ true);
      } else if (effect instanceof FailoverEffect.Down down) {
        sim.coverage.count("member-down");
        member.down(down.member().uid());
      } else if (effect instanceof FailoverEffect.ShutDownNode) {
        shutDownNode();
      } else if (effect instanceof FailoverEffect.Report report) {
        if (sim.trace.isLive()) {
          sim.trace.note(report.message());
        }
      } else {
        throw new IllegalArgumentException("unknown effect " + effect);
      }
    }
  }

  private void confirm(FailoverEffect.RenewLease confirm) {
    boolean completesStart = confirm.isStarting() && sim.now >= caughtUpAt;
    boolean wasRevoked = isCommitted(RegisteredBroker::revoked);
    broker.forwardToController(
        new ConfirmSession(
            node.id, confirm.incarnation(), completesStart, confirm.missedResponse()),
        response -> {
          long before = lease.expiryNanos();
          nextCoreTickNanos = 0;
          core.handleRenewalResponse(confirm.requestId(), response, node.clock());
          if (wasRevoked && lease.expiryNanos() > before) {
            throw new InvariantViolation(
                NO_TAKEOVER_DURING_LEASE,
                "%s has renewed a lease that was revoked".formatted(node));
          }
          check();
        });
  }

  /**
   * Returns whether this process's committed registration meets the condition, even if no node
   * knows that yet.
   */
  private boolean isCommitted(Predicate<RegisteredBroker> condition) {
    RegisteredBroker self = sim.invariants.image().brokers().get(node.id);
    return self != null
        && self.incarnation().equals(broker.core().incarnation())
        && condition.test(self);
  }

  private void shutDownNode() {
    sim.coverage.count("lease-ended");
    if (!sim.faults.isHealed()) {
      node.after(MS, Kind.FAULT, "it lost its lease", () -> sim.leases.handleLeaseLost(node));
    }
  }

  private void check() {
    for (SimulatedNode other : sim.nodes()) {
      if (other.isUp()) {
        checkAgainst(other.broker().leaseHolder());
        other.broker().leaseHolder().checkAgainst(this);
      }
    }
    if (lease.isValid(node.clock())) {
      sim.coverage.count("lease-valid");
      // Others may take over at once from a broker fenced for missed heartbeats, even if none does
      // in this run.
      if (isCommitted(RegisteredBroker::hasSessionExpired)) {
        throw new InvariantViolation(
            NO_TAKEOVER_DURING_LEASE,
            "%s is fenced for silence, but its lease is valid".formatted(node));
      }
    }
  }

  private void checkAgainst(SimulatedLeaseHolder successor) {
    if (lease.isValid(node.clock())
        && successor.others.hasEnded(broker.core().incarnation(), successor.node.clock())) {
      throw new InvariantViolation(
          NO_TAKEOVER_DURING_LEASE,
          "%s takes over from %s, whose lease is valid".formatted(successor.node, node));
    }
    if (lease.isValid(node.clock())
        && successor.lease.isValid(successor.node.clock())
        && member.founder != successor.member.founder) {
      throw new InvariantViolation(
          NO_TAKEOVER_DURING_LEASE,
          "%s and %s hold leases in different Akka clusters".formatted(successor.node, node));
    }
    // Without a lease, safety depends on network partitions being noticed in time, as in Akka.
    if (sim.links.isEnabled() && runsEntities() && successor.member.hasRemoved(member.uid)) {
      throw new InvariantViolation(
          NO_TAKEOVER_DURING_LEASE,
          "%s has removed %s, whose entities run".formatted(successor.node, node));
    }
  }
}
