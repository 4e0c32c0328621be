package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.DEGRADED_DISK_DELAY_IS_BOUNDED;
import static io.tidemark.simulation.engine.ClusterInvariant.DEGRADED_DISK_KEEPS_MIN_ISR;
import static io.tidemark.simulation.engine.ClusterInvariant.ISR_DOES_NOT_FLAP;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.simulation.engine.CoverageCounters;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Checks that a simulated cluster with the default settings stays available when disks are slow,
 * hang or fill up, or when nodes pause. It injects a single fault into a healthy cluster, because
 * the time limits do not hold for combinations of faults.
 *
 * <p>The in-sync replicas (ISR) must not needlessly fall below their minimum, writes may wait only
 * for a limited time, and the ISR may shrink only as often as the fault justifies.
 */
final class DegradedDiskScenario {
  static final long FOLLOWER_WAIT = 1_000 * MS;
  static final long LEADER_WAIT = 6_000 * MS;
  static final long SPACE_WAIT = 3_000 * MS;
  private static final long DURATION = 12_000 * MS;
  private static final long UNBOUNDED = Long.MAX_VALUE;

  enum Kind {
    HANGS(1),
    /** A flush takes 0.1 to 2.4 s. */
    SLOW(1),
    FULL(1),
    SUSPENDED(1),
    /**
     * The node pauses for 0.9 s every 3 s. After its second removal from the ISR, it must wait
     * longer than that interval to rejoin.
     */
    LONG_PAUSES(2),
    /** One node after the other pauses for up to 0.6 s, as on a busy machine. */
    SHORT_PAUSES(0),
    /**
     * The leader of the first partition pauses for up to 0.95 s, while a follower is a little slow.
     */
    LEADER_PAUSES(0),
    /** On each node, a flush takes the same 0.1 to 0.7 s. */
    ALL_SLOW(0),
    /** On each node, a flush takes over a second, and the controller resigns. */
    SLOW_ELECTION(1),
    ALL_FULL(Integer.MAX_VALUE);

    /** How often the ISR of one partition may shrink. */
    final int shrinks;

    Kind(int shrinks) {
      this.shrinks = shrinks;
    }
  }

  private final Simulation sim;

  /** Chooses the fault, so that a seed keeps it when the cores change. */
  private final SeededRandom salt;

  private final List<PartitionId> partitions;
  private final List<WriteLatencyProbe> writers = new ArrayList<>();
  private final Map<PartitionId, Integer> shrinks = new HashMap<>();
  private MetadataImage before;
  private MetadataImage seen;
  private SimulatedNode controllerBefore;
  private Kind kind;
  private SimulatedNode degradedNode;

  /** Waits until the cluster is healthy, and starts two writers for each partition. */
  private DegradedDiskScenario(Simulation sim, SeededRandom salt) {
    this.sim = sim;
    this.salt = salt;
    await("the start", () -> image().topicsByName().size() == sim.topology.topics().size());
    LivenessChecker liveness = new LivenessChecker(sim);
    await("the start", liveness::hasRecovered);
    // New partitions move to their preferred leaders, and a lost first fetch is repeated.
    runForNanos(3_000 * MS);
    partitions = image().partitionsOf("topic0");
    for (PartitionId partition : partitions) {
      writers.add(
          new WriteLatencyProbe(sim, partition, sim.node(image().partition(partition).leader())));
      writers.add(new WriteLatencyProbe(sim, partition, sim.random.oneOf(sim.nodes())));
    }
    runForNanos(500 * MS + sim.random.below(1_000 * MS));
  }

  static void injectRandomFault(Simulation sim, SeededRandom salt) {
    new DegradedDiskScenario(sim, salt).inject(salt.oneOf(List.of(Kind.values())));
  }

  private MetadataImage image() {
    return sim.invariants.image();
  }

  /** Returns the node of the active controller, or null if there is none. */
  private SimulatedNode controller() {
    return sim.nodes().stream().filter(it -> it.quorum().isActive()).findFirst().orElse(null);
  }

  private void inject(Kind fault) {
    kind = fault;
    SimulatedNode leader = sim.node(image().partition(partitions.get(0)).leader());
    SimulatedNode other =
        sim.nodes().stream()
            .filter(it -> it != leader && it != controller())
            .findFirst()
            .orElseThrow();
    degradedNode =
        fault == Kind.LEADER_PAUSES ? leader : salt.oneOf(List.of(controller(), leader, other));
    sim.coverage.count("sick-" + CoverageCounters.displayName(fault));
    sim.trace.note("%s: %s".formatted(degradedNode, fault));
    before = image();
    seen = before;
    controllerBefore = controller();
    runFault();
    sim.nodes().forEach(each -> each.flushNanos = 0);
    runForNanos(SPACE_WAIT + 500 * MS);
  }

  private void runFault() {
    switch (kind) {
      case HANGS -> {
        degradedNode.diskHangsUntil = sim.now + 1_000 * MS + salt.below(DURATION);
        runForNanos(degradedNode.diskHangsUntil - sim.now);
      }
      case SLOW -> {
        degradedNode.flushNanos = salt.between(100, salt.happens(0.5) ? 500 : 2_400) * MS;
        runForNanos(DURATION);
        checkLeadershipGivenUp();
      }
      case FULL -> {
        degradedNode.diskFullUntil = sim.now + DURATION;
        runForNanos(DURATION);
      }
      case SUSPENDED -> pause(degradedNode, 3_000 * MS, 3_000 * MS);
      case LONG_PAUSES -> repeat(() -> pause(degradedNode, 900 * MS, 3_000 * MS));
      case SHORT_PAUSES ->
          repeat(() -> pause(salt.oneOf(sim.nodes()), salt.below(600 * MS), 900 * MS));
      case LEADER_PAUSES -> {
        sim.node(degradedNode.id % 3 + 1).flushNanos = 40 * MS;
        repeat(() -> pause(degradedNode, salt.between(600, 950) * MS, 1_500 * MS));
      }
      case ALL_SLOW -> slowAll(salt.between(100, 700) * MS, DURATION);
      case SLOW_ELECTION -> slowElection();
      case ALL_FULL -> fillAll();
    }
  }

  private void repeat(Runnable fault) {
    for (long end = sim.now + DURATION; sim.now < end; ) {
      fault.run();
    }
  }

  private void pause(SimulatedNode node, long nanos, long untilNext) {
    node.pausedUntil = sim.now + nanos;
    runForNanos(untilNext);
  }

  /**
   * Slows all disks while no write is in flight. Otherwise one follower could be the only slow one
   * for that write, and would rightly leave the ISR.
   */
  private void slowAll(long flushNanos, long nanos) {
    await(
        "a moment without writes", () -> writers.stream().noneMatch(WriteLatencyProbe::isWaiting));
    sim.nodes().forEach(each -> each.flushNanos = flushNanos);
    runForNanos(nanos);
  }

  private void slowElection() {
    slowAll(salt.between(1_000, 1_200) * MS, 0);
    controllerBefore.quorum().handle(new QuorumInput.DiskHangs(controllerBefore.id));
    await("an election on slow disks", () -> controller() != null);
  }

  private void fillAll() {
    long nanos = salt.between(1_000, 20_000) * MS;
    sim.nodes().forEach(each -> each.diskFullUntil = sim.now + nanos);
    sim.nodes().forEach(each -> each.metadataHasRoom = salt.happens(0.6));
    runForNanos(nanos);
    writers.forEach(WriteLatencyProbe::resetMeasurement);
  }

  /**
   * Checks that a node whose flushes take 0.5 s or more has given up its leaderships, even if no
   * write has exceeded its time limit.
   */
  private void checkLeadershipGivenUp() {
    for (PartitionId partition : partitions) {
      if (degradedNode.flushNanos >= 500 * MS
          && hasSpareReplica()
          && image().partition(partition).leader() == degradedNode.id) {
        throw new InvariantViolation(
            DEGRADED_DISK_DELAY_IS_BOUNDED,
            "%s still leads %s with a slow disk".formatted(degradedNode, partition));
      }
    }
  }

  private boolean hasSpareReplica() {
    return sim.topology.topics().get(0).minInsync() < 3;
  }

  private void await(String what, BooleanSupplier condition) {
    long end = sim.now + Simulation.TIMEOUT;
    while (!condition.getAsBoolean()) {
      if (sim.now > end) {
        throw new InvariantViolation(DEGRADED_DISK_DELAY_IS_BOUNDED, what + " does not end");
      }
      step();
    }
  }

  private void runForNanos(long nanos) {
    boolean[] over = {false};
    sim.clients.after(nanos, "the next phase", () -> over[0] = true);
    while (!over[0]) {
      step();
    }
  }

  private void step() {
    sim.step();
    if (kind == null) {
      return;
    }
    if (seen != image()) {
      checkNoNodeIsFenced();
      partitions.forEach(this::checkIsrChange);
      image().partitionsOf("single").forEach(this::checkLastReplicaIsOnline);
      seen = image();
    }
    for (WriteLatencyProbe writer : writers) {
      if (writer.longestWaitNanos() > maxWaitNanosFor(writer.partition)) {
        throw new InvariantViolation(
            DEGRADED_DISK_DELAY_IS_BOUNDED,
            "a write to %s has waited for %s ms (%s: %s)"
                .formatted(writer.partition, writer.longestWaitNanos() / MS, degradedNode, kind));
      }
    }
  }

  private long maxWaitNanosFor(PartitionId partition) {
    boolean leads =
        before.partition(partition).leader() == degradedNode.id || controllerBefore == degradedNode;
    return switch (kind) {
      case ALL_FULL -> degradedNode.diskFullUntil > sim.now - 1 ? UNBOUNDED : SPACE_WAIT;
      case ALL_SLOW, SLOW_ELECTION -> UNBOUNDED;
      case SHORT_PAUSES -> FOLLOWER_WAIT;
      default -> !hasSpareReplica() ? UNBOUNDED : leads ? LEADER_WAIT : FOLLOWER_WAIT;
    };
  }

  /** Checks that the controller has not fenced any node because of a disk problem. */
  private void checkNoNodeIsFenced() {
    for (SimulatedNode node : sim.nodes()) {
      if (image().brokers().get(node.id).fenced()
          && !(kind == Kind.SUSPENDED && node == degradedNode)) {
        throw new InvariantViolation(
            DEGRADED_DISK_DELAY_IS_BOUNDED,
            "%s is fenced (%s: %s)".formatted(node, degradedNode, kind));
      }
    }
  }

  private void checkIsrChange(PartitionId partition) {
    PartitionState was = seen.partition(partition);
    PartitionState now = image().partition(partition);
    if (now.isr().containsAll(was.isr())) {
      return;
    }
    // A log that fails, a leader that hangs and a node that is silent leave in any case.
    boolean mustLeave =
        kind == Kind.FULL
            || kind == Kind.ALL_FULL
            || kind == Kind.SUSPENDED
            || (kind == Kind.HANGS && was.leader() == degradedNode.id);
    if (now.isr().size() < sim.topology.topics().get(0).minInsync() && !mustLeave) {
      throw new InvariantViolation(
          DEGRADED_DISK_KEEPS_MIN_ISR,
          "%s went below min ISR: %s (%s: %s)".formatted(partition, now, degradedNode, kind));
    }
    boolean followsPausedNode = kind == Kind.LEADER_PAUSES && was.leader() != degradedNode.id;
    sim.coverage.count(
        "sick-"
            + CoverageCounters.displayName(kind)
            + (followsPausedNode ? "-follower" : "")
            + "-isr-shrunk");
    int count = shrinks.merge(partition, 1, Integer::sum);
    // A failed log that min ISR needs is tried again and again.
    boolean isRetried = kind == Kind.FULL && !hasSpareReplica();
    int allowed = (followsPausedNode ? Kind.LONG_PAUSES : kind).shrinks;
    if (!isRetried && count > allowed) {
      throw new InvariantViolation(
          ISR_DOES_NOT_FLAP,
          "the ISR of %s has shrunk %s times (%s: %s)"
              .formatted(partition, count, degradedNode, kind));
    }
  }

  private void checkLastReplicaIsOnline(PartitionId partition) {
    boolean works = kind != Kind.SUSPENDED && kind != Kind.FULL && kind != Kind.ALL_FULL;
    if (works && image().partition(partition).leader() == PartitionState.NO_LEADER) {
      throw new InvariantViolation(
          DEGRADED_DISK_KEEPS_MIN_ISR,
          "the last replica of %s is offline (%s: %s)".formatted(partition, degradedNode, kind));
    }
  }
}
