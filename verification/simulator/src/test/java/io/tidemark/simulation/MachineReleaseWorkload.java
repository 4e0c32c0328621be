package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.simulation.engine.SeededRandom;

/**
 * Simulates rolling deployments and rollbacks of an application's state machine code, by restarting
 * random nodes with version 1 or 2. Version 2 has commands and events that version 1 cannot read,
 * so this tests replicas that run different releases. After the faults end, all nodes get version
 * 2, so that all remaining work can finish.
 */
final class MachineReleaseWorkload implements Workload {
  private final Simulation sim;

  MachineReleaseWorkload(Simulation sim) {
    this.sim = sim;
  }

  @Override
  public void start(SeededRandom random) {
    sim.clients.after(
        random.below(800 * MS),
        "the team deploys",
        () -> {
          if (sim.faults.isHealed()) {
            sim.nodes().stream().filter(it -> versionOn(it) == 1).toList().forEach(this::finish);
          } else {
            deploy(random.oneOf(sim.nodes()), random);
          }
          start(random);
        });
  }

  private int versionOn(SimulatedNode node) {
    return sim.machines.versions.getOrDefault(node.id, 1);
  }

  private void deploy(SimulatedNode node, SeededRandom random) {
    boolean isOld = versionOn(node) == 1;
    if (node.isUp() && (isOld || random.happens(0.5))) {
      sim.coverage.count(isOld ? "release-deployed" : "release-rolled-back");
      sim.machines.versions.put(node.id, isOld ? 2 : 1);
      sim.faults.crash(node, /* losesPower= */ false, random);
      sim.faults.restartAfter(node, 5 * MS + random.below(100 * MS));
    }
  }

  /**
   * Switches to version 2 without a crash, which the other workloads do not expect after the faults
   * end.
   */
  private void finish(SimulatedNode node) {
    sim.machines.versions.put(node.id, 2);
    if (node.isUp()) {
      node.broker().restartStandbys(MachineChecker.TOPIC);
      node.broker().restartStandbys(AccountChecker.TOPIC);
    }
  }

  @Override
  public String describePending() {
    return sim.nodes().stream().anyMatch(it -> versionOn(it) == 1) ? "the last deployment" : null;
  }
}
