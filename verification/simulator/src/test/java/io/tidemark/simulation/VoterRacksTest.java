package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTER_RECOVERS;

import io.tidemark.simulation.plan.SimulationProfile;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a simulated cluster which began in one rack can lose that rack after it has grown. */
@Tag("long")
class VoterRacksTest {
  private final Simulation sim =
      Simulation.of(/* seed= */ 1, SimulationProfile.SCRIPTED_OPERATIONS);

  private List<String> racksOfVotersKnownTo(int node) {
    return sim.node(node).quorum().core().voters().stream()
        .map(voter -> sim.node(voter.id()).rack)
        .sorted()
        .toList();
  }

  private void awaitVotersIn(List<String> racks, int witness) {
    sim.await(
        CLUSTER_RECOVERS,
        () -> {
          List<String> found = racksOfVotersKnownTo(witness);
          return found.equals(racks) ? null : "the voters are in the racks " + found;
        });
  }

  private static void startInRack(SimulatedNode node, String rack) {
    node.rack = rack;
    node.hasJoined = true;
    node.start();
  }

  @Test
  void the_controller_quorum_survives_the_loss_of_the_first_rack() {
    List<SimulatedNode> firstRack = sim.nodes().subList(0, 3);
    firstRack.forEach(node -> startInRack(node, "a"));
    awaitVotersIn(List.of("a", "a", "a"), 1);

    startInRack(sim.node(4), "b");
    startInRack(sim.node(5), "c");
    List.of(4, 5).forEach(witness -> awaitVotersIn(List.of("a", "b", "c"), witness));
    firstRack.forEach(SimulatedNode::crash);

    sim.await(
        CLUSTER_RECOVERS,
        () ->
            firstRack.stream().allMatch(it -> sim.invariants.image().brokers().get(it.id).fenced())
                ? null
                : "no controller has fenced the nodes of the lost rack");
  }
}
