package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.SCENARIO_MAKES_PROGRESS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.protocol.controller.ControllerResponse.SessionConfirmed;
import io.tidemark.simulation.SimulatedLeaseHolder;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.plan.SimulationProfile;
import org.junit.jupiter.api.Test;

/**
 * Tests that a lease begins when the node requests it, and not when the controller's confirmation
 * arrives. A delayed confirmation would otherwise let a node run entities after the controller has
 * fenced it, which violates {@code NO_TAKEOVER_DURING_LEASE}.
 */
class LateLeaseConfirmationTest {
  /** This seed produces a cluster of several nodes. */
  private final Simulation sim = Simulation.of(/* seed= */ 1, SimulationProfile.LINKS);

  private void runFor(long nanos) {
    long end = sim.now + nanos;
    sim.await(SCENARIO_MAKES_PROGRESS, () -> sim.now < end ? "time stands still" : null);
  }

  @Test
  void a_confirmation_that_arrives_after_the_node_was_fenced_does_not_renew_its_lease() {
    sim.nodes().forEach(SimulatedNode::start);
    runFor(SimulatedLeaseHolder.STABLE_NANOS);
    SimulatedNode node =
        sim.nodes().stream().filter(it -> !it.quorum().isActive()).findFirst().orElseThrow();
    sim.network.hold(SessionConfirmed.class::isInstance);
    runFor(500 * MS);
    assertThat(sim.network.held).hasSizeGreaterThanOrEqualTo(sim.nodes().size());
    // The node's heartbeats and fetches are lost, but responses still reach it.
    sim.nodes().forEach(other -> sim.network.disconnect(node.id, other.id, 60_000 * MS));
    sim.await(
        SCENARIO_MAKES_PROGRESS,
        () -> sim.invariants.image().brokers().get(node.id).fenced() ? null : "it is not fenced");

    sim.network.release();
    runFor(100 * MS);
  }
}
