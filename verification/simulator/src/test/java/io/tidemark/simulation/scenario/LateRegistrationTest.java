package io.tidemark.simulation.scenario;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.tidemark.simulation.LinkFaults.Episode;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.plan.SimulationProfile;
import org.junit.jupiter.api.Test;

/**
 * Tests that a delayed broker registration from a crashed process cannot replace the registration
 * of the restarted process. If it did, other nodes would take over the entities of a healthy node.
 */
class LateRegistrationTest {
  /** A seed that produces a cluster of several nodes. */
  private static final long SEED = 1;

  private static void registerLate() {
    Simulation sim = Simulation.of(SEED, SimulationProfile.LINKS);
    sim.nodes().forEach(SimulatedNode::start);
    sim.links.runEpisode(Episode.LATE_REGISTRATION, new SeededRandom(1));
  }

  @Test
  void
      a_restarted_broker_keeps_its_lease_when_a_registration_of_its_previous_process_arrives_late() {
    assertDoesNotThrow(LateRegistrationTest::registerLate);
  }
}
