package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedLeaseHolder.STABLE_NANOS;
import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTER_RECOVERS;
import static io.tidemark.simulation.engine.ClusterInvariant.HEALTHY_NODES_STAY_UP;

import io.tidemark.failover.internal.lease.ClusterMembershipView;
import io.tidemark.failover.internal.lease.OtherMember;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.RevokeLease;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import io.tidemark.simulation.plan.SimulationFeature;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Checks that entity failover never shuts down a healthy node, in the simulator's profile {@code
 * links}. Failover may shut down an unreachable node so that others can take over its sharded
 * entities, and a wrong choice would turn a small network problem into an outage.
 *
 * <p>This class injects one {@link Episode} at a time, such as a broken link between two nodes, so
 * it knows which nodes are affected. No other node may shut down, and a broken link may cost only
 * one of its two nodes.
 */
public final class LinkFaults {
  /**
   * A kind of fault. The cluster must recover completely from each episode before the next begins.
   */
  public enum Episode {
    BROKEN_LINK,
    BROKEN_LINKS_OF_ONE_NODE,
    ISOLATION,
    PAUSE,
    PAUSE_OF_ALL,
    OUTAGE,
    VOTERS_ON_THE_SMALLER_SIDE,
    TWO_VOTERS_LOST,
    FALSE_REPORT,
    LATE_REGISTRATION,
    LATE_REVOCATION,
    SLOW_START,
    LOST_WHILE_STARTING
  }

  private static final int EPISODES = 2;
  private static final long FOR_EVER = 1_000 * STABLE_NANOS;

  private final Simulation sim;
  private SeededRandom random;
  private Episode episode;
  private List<SimulatedNode> affectedNodes = List.of();
  private int allowedShutdowns;

  LinkFaults(Simulation sim) {
    this.sim = sim;
  }

  /**
   * Runs random episodes, one after the other. They depend only on the seed, so a seed keeps its
   * episodes when the cores change.
   */
  void runRandomEpisodes(SeededRandom salt) {
    for (int i = 0; i < EPISODES; i++) {
      Episode any = salt.oneOf(List.of(Episode.values()));
      runEpisode(
          sim.topology.nodes() == 1 ? Episode.PAUSE_OF_ALL : any, new SeededRandom(salt.next()));
    }
  }

  public void runEpisode(Episode next, SeededRandom salt) {
    random = salt;
    await("all nodes run entities", this::isClusterHealthy);
    runForNanos(STABLE_NANOS + random.below(STABLE_NANOS / 3));
    episode = next;
    sim.coverage.count("episode-" + CoverageCounters.displayName(next));
    sim.scheduler.add(sim.now, VirtualTimeScheduler.Kind.FAULT, 0, next, () -> {});
    switch (next) {
      case BROKEN_LINK -> breakLink();
      case BROKEN_LINKS_OF_ONE_NODE -> breakLinksOfOne();
      case ISOLATION, PAUSE -> silenceOne(next == Episode.PAUSE);
      case PAUSE_OF_ALL -> pauseAll();
      case OUTAGE -> outage();
      case VOTERS_ON_THE_SMALLER_SIDE -> splitVotersOff();
      case TWO_VOTERS_LOST -> loseTwoVoters();
      case FALSE_REPORT -> reportFalsely();
      case LATE_REGISTRATION -> registerLate();
      case LATE_REVOCATION -> revokeLate();
      case SLOW_START -> startSlowly();
      case LOST_WHILE_STARTING -> loseWhileStarting();
    }
    sim.network.heal();
    runForNanos(STABLE_NANOS / 2);
    await(
        "all nodes run entities",
        () -> {
          sim.nodes().stream().filter(it -> !it.isUp()).forEach(SimulatedNode::start);
          return isClusterHealthy();
        });
    allowedShutdowns = 0;
  }

  /**
   * Returns whether the episodes are this run's only faults, so that it is known which nodes may
   * shut down.
   */
  boolean isEnabled() {
    return sim.mix.has(SimulationFeature.LINKS);
  }

  /**
   * Checks that this node was allowed to shut down, and keeps it down until the episode is over.
   */
  void handleShutdown(SimulatedNode node) {
    if (!affectedNodes.contains(node) || allowedShutdowns-- <= 0) {
      throw new InvariantViolation(
          HEALTHY_NODES_STAY_UP, "%s is healthy, and ends after %s".formatted(node, episode));
    }
    sim.faults.crash(node, /* losesPower= */ false, random);
  }

  private void allowShutdowns(int count, List<SimulatedNode> among) {
    allowedShutdowns = count;
    affectedNodes = among;
  }

  private void breakLink() {
    List<SimulatedNode> two = chooseNodes(2, sim.nodes());
    allowShutdowns(1, two);
    sim.network.disconnect(two.get(0).id, two.get(1).id, FOR_EVER);
    if (random.happens(0.5)) {
      sim.network.disconnect(two.get(1).id, two.get(0).id, FOR_EVER);
    }
    awaitOneShutdown();
  }

  /** Disconnects one node from all others except the active controller. */
  private void breakLinksOfOne() {
    List<SimulatedNode> others = new ArrayList<>(followers());
    SimulatedNode node = others.remove(random.below(others.size()));
    allowShutdowns(1, others.size() == 1 ? followers() : List.of(node));
    others.forEach(other -> disconnectBothWays(node, other, FOR_EVER));
    awaitOneShutdown();
  }

  private void awaitOneShutdown() {
    await(
        "one node has ended, and the others run entities",
        () -> allowedShutdowns == 0 && isClusterHealthy());
  }

  private void silenceOne(boolean pause) {
    SimulatedNode node = random.oneOf(sim.nodes());
    long nanos = random.below(random.happens(0.5) ? STABLE_NANOS : 4 * STABLE_NANOS);
    allowShutdowns(1, List.of(node));
    if (pause) {
      node.pausedUntil = sim.now + nanos;
    } else {
      sim.network.isolate(node.id, nanos);
    }
    runForNanos(nanos);
  }

  /** Pauses all nodes together, as when their common host is suspended. */
  private void pauseAll() {
    long until = sim.now + random.below(2 * STABLE_NANOS);
    sim.nodes().forEach(node -> node.pausedUntil = until);
    while (sim.now < until + STABLE_NANOS) {
      sim.step();
      if (sim.invariants.image().brokers().values().stream().anyMatch(RegisteredBroker::fenced)) {
        throw new InvariantViolation(
            HEALTHY_NODES_STAY_UP, "a healthy node is fenced after a pause of all nodes");
      }
    }
  }

  /** Disconnects all nodes, as when a switch restarts, and reconnects them one after the other. */
  private void outage() {
    long nanos = STABLE_NANOS + random.below(3 * STABLE_NANOS);
    long spread = random.below(2 * STABLE_NANOS / 3);
    List<SimulatedNode> inOrder = chooseNodes(sim.topology.nodes(), sim.nodes());
    for (int i = 0; i < inOrder.size(); i++) {
      sim.network.isolate(inOrder.get(i).id, nanos + i * spread / inOrder.size());
    }
    if (sim.topology.voters() == sim.topology.nodes()) {
      inOrder.get(0).broker().leaseHolder().member.disconnectedUntil =
          sim.now + nanos + 5 * STABLE_NANOS / 3;
    }
    runForNanos(nanos + spread);
  }

  private void splitVotersOff() {
    if (sim.topology.nodes() != 5 || sim.topology.voters() != 3) {
      outage();
      return;
    }
    List<SimulatedNode> smaller = chooseNodes(2, voters());
    long nanos = STABLE_NANOS + random.below(5 * STABLE_NANOS);
    allowShutdowns(2, smaller);
    for (SimulatedNode node : smaller) {
      sim.nodes().stream()
          .filter(it -> !smaller.contains(it))
          .forEach(it -> disconnectBothWays(node, it, nanos));
      node.broker().leaseHolder().member.disconnectedUntil = sim.now + nanos + STABLE_NANOS / 3;
    }
    runForNanos(nanos);
  }

  /**
   * Cuts the power of two voters, so that no other node sees their processes exit, and at first
   * restarts only one of them.
   */
  private void loseTwoVoters() {
    List<SimulatedNode> lost = chooseNodes(2, voters());
    lost.forEach(SimulatedNode::losePower);
    runForNanos(random.below(4 * STABLE_NANOS));
    lost.get(0).start();
    await("the others run entities", this::isClusterHealthy);
  }

  private void reportFalsely() {
    List<SimulatedNode> two = chooseNodes(2, sim.nodes());
    sim.faults.reportDeath(two.get(0), two.get(1), two.get(1).broker().core().incarnation());
  }

  /**
   * Crashes a node while it registers, and delivers that registration after the restarted process
   * has registered.
   */
  private void registerLate() {
    SimulatedNode node = random.oneOf(followers());
    node.crash();
    sim.network.hold(RegisterBroker.class::isInstance);
    node.start();
    await("it registers", () -> sim.network.held.size() > 1);
    node.crash();
    sim.network.hold(what -> false);
    node.start();
    await("its successor runs entities", this::isClusterHealthy);
    sim.network.release();
  }

  /** Pauses a node, and delays the revocation of its lease until the node runs entities again. */
  private void revokeLate() {
    sim.network.hold(RevokeLease.class::isInstance);
    random.oneOf(followers()).pausedUntil = sim.now + STABLE_NANOS;
    runForNanos(STABLE_NANOS + MS);
    await("it runs entities again", this::isClusterHealthy);
    sim.network.release();
  }

  /** Delays the heartbeats of a starting node for several session timeouts. It must stay up. */
  private void startSlowly() {
    SimulatedNode node = restartWithoutCatchingUp();
    sim.network.hold(
        what ->
            (what instanceof Heartbeat heartbeat && heartbeat.brokerId() == node.id)
                || (what instanceof ConfirmSession renewal && renewal.brokerId() == node.id));
    runForNanos(STABLE_NANOS + random.below(3 * STABLE_NANOS));
    sim.network.release();
    node.broker().leaseHolder().caughtUpAt = sim.now;
  }

  /** Isolates a starting node. The others must remove it, although it refuses no connection. */
  private void loseWhileStarting() {
    SimulatedNode node = restartWithoutCatchingUp();
    long uid = node.broker().leaseHolder().member.uid;
    allowShutdowns(1, List.of(node));
    sim.network.isolate(node.id, FOR_EVER);
    await(
        "the others have removed it",
        () ->
            sim.nodes().stream()
                .allMatch(it -> it == node || it.broker().leaseHolder().member.hasRemoved(uid)));
  }

  /** Restarts a follower, which gets its lease but does not report the end of its start. */
  private SimulatedNode restartWithoutCatchingUp() {
    SimulatedNode node = random.oneOf(followers());
    node.crash();
    node.start();
    node.broker().leaseHolder().caughtUpAt = sim.now + FOR_EVER;
    await("it runs entities", this::isClusterHealthy);
    return node;
  }

  /**
   * Returns whether the running nodes form one Akka cluster, in which all are reachable and have
   * leases.
   */
  private boolean isClusterHealthy() {
    List<SimulatedNode> running = sim.nodes().stream().filter(SimulatedNode::isUp).toList();
    for (SimulatedNode node : running) {
      SimulatedLeaseHolder shell = node.broker().leaseHolder();
      ClusterMembershipView view = shell.member.view();
      if (!shell.runsEntities()
          || !sim.invariants.image().brokers().get(node.id).mayHoldLease()
          || view.others().size() != running.size() - 1
          || !view.others().stream().allMatch(OtherMember::reachable)) {
        return false;
      }
    }
    return true;
  }

  private void await(String what, BooleanSupplier condition) {
    long end = sim.now + 10 * STABLE_NANOS;
    while (!condition.getAsBoolean()) {
      if (sim.now > end) {
        throw new InvariantViolation(
            CLUSTER_RECOVERS, "not true after %s: %s".formatted(episode, what));
      }
      runForNanos(100 * MS);
    }
  }

  private void runForNanos(long nanos) {
    long end = sim.now + nanos;
    while (sim.now < end) {
      sim.step();
    }
  }

  private void disconnectBothWays(SimulatedNode one, SimulatedNode other, long nanos) {
    sim.network.disconnect(one.id, other.id, nanos);
    sim.network.disconnect(other.id, one.id, nanos);
  }

  private List<SimulatedNode> voters() {
    return sim.nodes().subList(0, sim.topology.voters());
  }

  private List<SimulatedNode> followers() {
    return sim.nodes().stream().filter(it -> !it.quorum().isActive()).toList();
  }

  private List<SimulatedNode> chooseNodes(int count, List<SimulatedNode> among) {
    List<SimulatedNode> left = new ArrayList<>(among);
    List<SimulatedNode> chosen = new ArrayList<>();
    while (chosen.size() < count) {
      chosen.add(left.remove(random.below(left.size())));
    }
    return chosen;
  }
}
