package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTER_RECOVERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.plan.SimulationProfile;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests what follows a forced recovery, in which an operator rebuilds the controller quorum from
 * node 1 alone. Few random runs contain such a recovery, so these scenarios script it.
 */
@Tag("long")
class ForcedRecoveryScenariosTest {
  /** With this seed, the forced recovery wipes no disk. */
  private static final long FAULT_SEED = 2;

  private final Simulation sim = Simulation.of(/* seed= */ 1, SimulationProfile.SCRIPTED_MACHINES);
  private final SimulatedNode survivor = sim.node(1);
  private final List<SimulatedNode> others = sim.nodes().subList(1, 3);

  @BeforeEach
  void start() {
    sim.nodes().forEach(SimulatedNode::start);
    sim.clients.start();
    sim.machines.runUntil(sim.machines.newClient('a').append("m0")::isDone);
    long end = sim.now + 2_000 * MS;
    sim.machines.runUntil(() -> sim.now >= end);
  }

  private void forceRecovery() {
    List<UUID> directories = others.stream().map(SimulatedNode::directory).toList();
    assertThat(sim.faults.operations.performForcedRecovery(survivor, new SeededRandom(FAULT_SEED)))
        .isTrue();
    assertThat(others).extracting(SimulatedNode::directory).isEqualTo(directories);
    sim.machines.recordsMayBeLost(topic -> true);
  }

  private void awaitOthersInRecoveredQuorum() {
    sim.await(
        CLUSTER_RECOVERS,
        () ->
            others.stream().allMatch(it -> it.generation == survivor.generation)
                ? null
                : "a former voter has not joined the recovered quorum");
  }

  @Test
  void former_voters_join_the_recovered_quorum_although_they_are_a_majority_of_the_old_quorum() {
    forceRecovery();

    awaitOthersInRecoveredQuorum();
  }

  /** The client checks that each revision is higher than all that any client has seen before. */
  @Test
  void a_state_machines_revision_still_increases_after_its_last_commands_were_lost() {
    sim.network.isolate(survivor.id, 60_000 * MS);
    CheckedMachineClient client = sim.machines.newClient('b');
    for (int i = 0; i < 30; i++) {
      sim.machines.runUntil(client.append("m0")::isDone);
    }
    forceRecovery();
    others.forEach(SimulatedNode::wipe);
    sim.network.heal();

    awaitOthersInRecoveredQuorum();
    sim.machines.runUntil(() -> !sim.invariants.partition(sim.machines.partition(0)).isUndecided());
    sim.machines.probe();
  }
}
