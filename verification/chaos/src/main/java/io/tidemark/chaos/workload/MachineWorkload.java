package io.tidemark.chaos.workload;

import io.tidemark.bench.machines.BenchMachinesExtension;
import io.tidemark.bench.machines.LinearizabilityLoad;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.machines.MachineException;

/**
 * The chaos test's workload for replicated state machines. Several clients use the replicated map
 * and the distributed locks concurrently, and the history of their operations is finally checked
 * for linearizability.
 */
final class MachineWorkload implements ChaosWorkload {
  private static final int CLIENTS = 2;
  private static final int PARTITIONS = 3;

  private LinearizabilityLoad clients;

  @Override
  public String name() {
    return "machines";
  }

  @Override
  public String nodeSettings() {
    return BenchMachinesExtension.SETTINGS;
  }

  @Override
  public void start(ProcessCluster cluster, OperationTimeline timeline) {
    clients =
        new LinearizabilityLoad(
            cluster,
            CLIENTS,
            PARTITIONS,
            new LinearizabilityLoad.Observer() {
              @Override
              public void succeeded(int lane, long startedAt) {
                timeline.recordSuccess(lane, startedAt);
              }

              @Override
              public void failed(MachineException failure) {
                timeline.recordFailure(failure);
              }
            });
  }

  @Override
  public void plantViolations() throws Exception {
    clients.plantStaleRead();
  }

  @Override
  public void stopAndCheck(ViolationLog violations) throws Exception {
    clients
        .stopAndCheck()
        .forEach(
            (key, history) ->
                violations.add(ViolationKind.NOT_LINEARIZABLE, 1, key + " " + history));
  }
}
