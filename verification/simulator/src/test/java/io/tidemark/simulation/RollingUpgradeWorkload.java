package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.COMPATIBLE_RELEASE_IS_ACCEPTED;
import static io.tidemark.simulation.engine.ClusterInvariant.NODES_SUPPORT_FEATURE_LEVEL;
import static io.tidemark.simulation.engine.ClusterInvariant.RECORDS_RESPECT_FEATURE_LEVEL;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TwoFeatureLevels;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import io.tidemark.simulation.plan.SimulationFeature;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Simulates an operator who upgrades nodes to a new Tidemark build, rolls them back, raises the
 * feature level and uses a new feature, in random order. The feature level is the cluster-wide
 * number that determines which formats nodes may write. The levels are those of {@link
 * TwoFeatureLevels}.
 *
 * <p>It checks that no record is committed before the level permits it, that every registered node
 * supports the level, and that no node is refused although it supports the level.
 */
public final class RollingUpgradeWorkload implements Workload {
  static final BuildVersion OLD = new BuildVersion("old", 1, 1);
  static final BuildVersion NEW = new BuildVersion("new", 1, 2);
  public static final List<String> COVERAGE =
      List.of(
          "node-upgraded",
          "node-rolled-back",
          "level-raised",
          "new-record-written",
          "old-controller-among-new-nodes",
          "new-controller-among-old-nodes",
          "old-node-refused",
          "old-node-reads-level",
          "controller-UNSUPPORTED_VERSION");

  private final Simulation sim;
  private final SeededRandom random;

  /** What each node runs at its next start. */
  private final Map<Integer, BuildVersion> installed = new HashMap<>();

  /** What each process really runs, by the lower half of its incarnation. */
  private final Map<Long, BuildVersion> processes = new HashMap<>();

  /**
   * The highest level ever committed. A forced recovery can lower the level while old disks still
   * have it.
   */
  private int highestLevel;

  RollingUpgradeWorkload(Simulation sim, SeededRandom random) {
    this.sim = sim;
    this.random = random;
  }

  BuildVersion installedOn(SimulatedNode node) {
    return !sim.mix.has(SimulationFeature.UPGRADES)
        ? NEW
        : installed.computeIfAbsent(node.id, id -> random.happens(0.4) ? NEW : OLD);
  }

  /**
   * Installs the new build on all nodes if the old build does not support the backup's feature
   * level.
   */
  void prepareFor(MetadataImage backup) {
    if (backup.features().level().number() > OLD.maxLevel()) {
      sim.nodes().forEach(it -> installed.put(it.id, NEW));
    }
  }

  void started(SimulatedNode node) {
    processes.put(node.broker().core().incarnation().getLeastSignificantBits(), node.build);
  }

  @Override
  public void start(SeededRandom ofClients) {
    sim.scheduler.add(
        sim.now + random.below(200 * MS),
        VirtualTimeScheduler.Kind.FAULT,
        0,
        "the operator acts",
        () -> {
          if (!sim.faults.isHealed()) {
            act();
            start(ofClients);
          } else {
            resumeMoves();
          }
        });
  }

  /** Keeps resuming reassignments, because a request to pause them may still be in flight. */
  private void resumeMoves() {
    if (sim.invariants.image().settings().areMovesPaused()) {
      sim.clients.sendToController(
          ControllerRequest.AlterSettings.pauseMoves(false), response -> {});
    }
    sim.clients.after(500 * MS, "are moves paused?", this::resumeMoves);
  }

  private void act() {
    List<SimulatedNode> old = sim.nodes().stream().filter(it -> it.build == OLD).toList();
    SimulatedNode node = random.oneOf(old.isEmpty() || random.happens(0.3) ? sim.nodes() : old);
    int action = random.below(10);
    if (action < 3) {
      sim.clients.sendToController(
          ControllerRequest.AlterSettings.pauseMoves(random.happens(0.7)), response -> {});
    } else if (action < 5) {
      sim.clients.sendToController(new ControllerRequest.RaiseLevel(), response -> {});
    } else if (node.isUp() && (node.build == OLD || random.happens(0.15))) {
      deploy(node, node.build == OLD ? NEW : OLD);
    }
  }

  private void deploy(SimulatedNode node, BuildVersion build) {
    sim.coverage.count(build == NEW ? "node-upgraded" : "node-rolled-back");
    installed.put(node.id, build);
    if (random.happens(0.3)) {
      node.quorum().handle(new QuorumInput.ResignRequested());
      node.broker().leave();
      node.after(
          500 * MS,
          VirtualTimeScheduler.Kind.FAULT,
          "it waits no longer to leave",
          () -> sim.faults.stopAndRestartLater(node));
    } else {
      sim.faults.crash(node, /* losesPower= */ false, random);
      sim.faults.restartAfter(node, 5 * MS + random.below(100 * MS));
    }
  }

  /**
   * Returns whether the node's build supports this metadata. If not, the node restarts with the new
   * build.
   */
  boolean mayApply(SimulatedNode node, MetadataImage image) {
    boolean fits = image.features().level().number() <= node.build.maxLevel();
    if (!fits) {
      upgradeIncompatibleNode(node, "old-node-reads-level", Math.max(highestLevel, currentLevel()));
    }
    return fits;
  }

  /**
   * Checks that a rejected node really does not support the feature level, and restarts it with the
   * new build.
   */
  void upgradeIncompatibleNode(SimulatedNode node, String counter) {
    upgradeIncompatibleNode(node, counter, currentLevel());
  }

  private int currentLevel() {
    return sim.invariants.image().features().level().number();
  }

  private void upgradeIncompatibleNode(SimulatedNode node, String counter, int level) {
    if (node.build.supports(level)) {
      throw new InvariantViolation(
          COMPATIBLE_RELEASE_IS_ACCEPTED,
          "%s is refused, but supports level %s".formatted(node, level));
    }
    sim.coverage.count(counter);
    installed.put(node.id, NEW);
    node.after(
        1,
        VirtualTimeScheduler.Kind.FAULT,
        "it does not support the level",
        () -> {
          node.crash();
          sim.faults.restartAfter(node, 50 * MS);
        });
  }

  void checkCommittedMetadata(MetadataImage older, MetadataImage newer) {
    int level = newer.features().level().number();
    highestLevel = Math.max(highestLevel, level);
    if (!newer.settings().equals(older.settings())
        || !newer.completedChanges().equals(older.completedChanges())) {
      sim.coverage.count("new-record-written");
      if (level < NEW.maxLevel()) {
        throw new InvariantViolation(
            RECORDS_RESPECT_FEATURE_LEVEL,
            "a record that the old build cannot read is committed at level " + level);
      }
    }
    if (level == 0) {
      return;
    }
    if (level == 2 && older.features().level().number() == 1) {
      sim.coverage.count("level-raised");
    }
    for (RegisteredBroker broker : newer.brokers().values()) {
      BuildVersion build = processes.get(broker.incarnation().getLeastSignificantBits());
      if (build != null && !build.supports(level)) {
        throw new InvariantViolation(
            NODES_SUPPORT_FEATURE_LEVEL,
            "broker %s is registered with %s at level %s".formatted(broker.id(), build, level));
      }
    }
    for (SimulatedNode node : sim.nodes()) {
      if (node.isUp()
          && node.quorum().isActive()
          && newer.features().builds().containsValue(node.build == OLD ? NEW : OLD)) {
        sim.coverage.count(
            node.build == OLD
                ? "old-controller-among-new-nodes"
                : "new-controller-among-old-nodes");
      }
    }
  }

  /** Reports that the cluster has no feature level yet, or returns null once it has one. */
  @Override
  public String describePending() {
    return currentLevel() == 0 ? "no feature level" : null;
  }
}
