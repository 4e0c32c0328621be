package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.protocol.controller.ControllerRequest.RevokeLease;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.plan.SimulationFeature;

/**
 * Adds entity failover to a simulation. A node may run sharded entities only while it holds a
 * lease, a time-limited permission from the controller. This workload gives each node a {@link
 * SimulatedLeaseHolder}, which checks that lease, and stresses the leases with clock drift and
 * random revocations.
 */
record EntityLeaseWorkload(Simulation sim) implements Workload {

  /** Creates the broker's lease holder, or returns null in a run without leases. */
  SimulatedLeaseHolder newLeaseHolder(SimulatedBroker broker) {
    return sim.mix.has(SimulationFeature.LEASES) ? new SimulatedLeaseHolder(broker) : null;
  }

  double clockRate() {
    return sim.mix.has(SimulationFeature.LEASES) ? 0.98 + sim.random.below(40) * 0.001 : 1;
  }

  /**
   * Keeps revoking the leases of random nodes, because a lease must be safe whoever revokes it, and
   * for whatever reason.
   */
  @Override
  public void start(SeededRandom random) {
    if (sim.faults.isHealed() || sim.links.isEnabled()) {
      return;
    }
    SimulatedNode revoker = random.oneOf(sim.nodes());
    if (revoker.isUp()) {
      long offset = revoker.quorum().image().nextOffset();
      revoker
          .broker()
          .forwardToController(
              new RevokeLease(random.oneOf(sim.nodes()).id, revoker.id, offset), response -> {});
    }
    sim.clients.after(random.below(2_500 * MS), "a revocation", () -> start(random));
  }

  void handleLeaseLost(SimulatedNode node) {
    if (sim.links.isEnabled()) {
      sim.links.handleShutdown(node);
    } else {
      sim.faults.stopAndRestartLater(node);
    }
  }
}
