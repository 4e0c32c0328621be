package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import java.util.List;

/**
 * Reproduces figure 8 of the Raft paper in the simulated controller quorum, a sequence that random
 * faults rarely produce. It loses a committed record if a leader wrongly commits records of an
 * earlier epoch just because a majority has them.
 *
 * <p>Two successive controllers each append a record that no other voter receives, and crash. The
 * first returns, leads again, copies its old record to a majority, and crashes as soon as it
 * commits. Then the second returns, whose record has the higher epoch.
 */
final class RaftFigure8Fault {
  private enum Stage {
    BEGUN,
    FIRST_DOWN,
    SECOND_LEADS,
    FIRST_BACK,
    OVER
  }

  private final Simulation sim;
  private final FaultScheduler faults;
  private final SeededRandom salt;
  private Stage stage = Stage.OVER;
  private SimulatedNode first;
  private SimulatedNode second;

  RaftFigure8Fault(Simulation sim, FaultScheduler faults, SeededRandom salt) {
    this.sim = sim;
    this.faults = faults;
    this.salt = salt;
  }

  boolean begin() {
    if (sim.topology.voters() != 3) {
      return false;
    }
    for (SimulatedNode node : sim.nodes()) {
      if (node.isUp() && node.quorum().isActive()) {
        first = node;
      } else if (!node.isUp() && node.id <= 3) {
        return false;
      }
    }
    if (first == null) {
      return false;
    }
    stage = Stage.BEGUN;
    sim.network.isolate(first.id, 200 * MS);
    ClusterTopology.TopicSpec topic = faults.newTopic(salt);
    first
        .quorum()
        .handleRequest(
            new CreateTopic(salt.uuid(), topic.name(), 1, topic.replicas(), topic.configs()),
            response -> {});
    first.after(
        4 * MS,
        Kind.FAULT,
        "the first one crashes",
        () -> {
          stage = Stage.FIRST_DOWN;
          faults.crash(first, /* losesPower= */ false, salt);
          faults.restartAfter(first, 1_500 * MS);
        });
    return true;
  }

  void observeStep(SimulatedQuorumMember member, List<QuorumEffect> effects) {
    boolean leads = member.core().leaderId() == member.node.id;
    if (stage == Stage.FIRST_DOWN && leads && member.node != first) {
      stage = Stage.SECOND_LEADS;
      second = member.node;
      sim.network.isolate(second.id, 100 * MS);
      second.after(5 * MS, Kind.FAULT, "the second one crashes", this::swap);
    } else if (stage == Stage.FIRST_BACK && leads && hasCommitted(effects)) {
      stage = Stage.OVER;
      sim.network.isolate(member.node.id, 100 * MS);
      member.node.after(1, Kind.FAULT, "it crashes", () -> swapBack(member.node));
    }
  }

  private static boolean hasCommitted(List<QuorumEffect> effects) {
    return effects.stream().anyMatch(QuorumEffect.HighWatermarkMoved.class::isInstance);
  }

  private void swap() {
    stage = Stage.FIRST_BACK;
    faults.crash(second, /* losesPower= */ false, salt);
    faults.restartAfter(second, 1_500 * MS);
    if (!first.isUp()) {
      first.start();
    }
  }

  private void swapBack(SimulatedNode leader) {
    faults.crash(leader, /* losesPower= */ false, salt);
    faults.restartAfter(leader, 600 * MS);
    if (!second.isUp()) {
      second.start();
    }
  }
}
