package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTER_RECOVERS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.controller.QuorumMessage.Expectation;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.plan.SimulationProfile;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how voters react when node 1 announces a forced recovery, in which an operator rebuilds the
 * controller quorum from that node alone. Following it could lose data, so a voter must refuse
 * while its own quorum still works, and follow only if it has lost its majority.
 */
class UnnecessaryForcedRecoveryTest {
  private final Simulation sim = Simulation.of(/* seed= */ 1, SimulationProfile.SCRIPTED);
  private final SimulatedNode voter = sim.node(2);

  @BeforeEach
  void start() {
    sim.begin();
    sim.await(
        CLUSTER_RECOVERS,
        () -> sim.invariants.image().activeBrokers().size() == 3 ? null : "brokers");
    sim.node(1).crash();
    sim.faults.operations.hadForcedRecovery = true;
    sim.nodes().forEach(it -> it.hasHeardOfRecovery = true);
  }

  private void announce(long generation, int seconds) {
    SimulatedNode one = sim.node(1);
    var survivor =
        new NodeIdentity(
            voter.cluster,
            generation,
            /* restoredFrom= */ null,
            one.id,
            one.directory(),
            one.address,
            /* voters= */ List.of(),
            /* endOffset= */ 0,
            /* registered= */ null);
    for (int i = 0; i < seconds; i++) {
      long until = sim.now + 1_000 * MS;
      sim.await(CLUSTER_RECOVERS, () -> sim.now < until ? "a second" : null);
      voter.quorum().messageFilter().handleOutdated(survivor, new Expectation(generation, null, 0));
    }
  }

  @Test
  void
      a_voter_with_a_working_quorum_rejects_a_forced_recovery_and_still_rejects_it_after_a_restart() {
    announce(/* generation= */ 7, /* seconds= */ 6);
    sim.node(3).crash();
    voter.crash();
    voter.start();
    announce(/* generation= */ 7, /* seconds= */ 12);
    assertEquals(0, voter.generation);

    announce(/* generation= */ 8, /* seconds= */ 1);
    assertEquals(8, voter.generation);
  }

  @Test
  void a_voter_whose_quorum_has_lost_its_majority_accepts_a_forced_recovery() {
    sim.node(3).crash();

    announce(/* generation= */ 7, /* seconds= */ 12);

    assertEquals(7, voter.generation);
  }
}
