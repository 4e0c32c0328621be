package io.tidemark.bench.chaos;

import io.tidemark.bench.machines.BenchMachines;
import io.tidemark.bench.machines.CheckedCallers;
import io.tidemark.cli.local.ProcessCluster;
import io.tidemark.machine.MachineException;

/** Callers of the replicated map and of locks, whose history must be linearizable. */
final class MachineLoad implements Load {
  private static final int CALLERS = 2;
  private static final int PARTITIONS = 3;

  private CheckedCallers callers;

  @Override
  public String name() {
    return "machines";
  }

  @Override
  public String nodeSettings() {
    return BenchMachines.SETTINGS;
  }

  @Override
  public void start(ProcessCluster cluster, Timeline timeline) {
    callers =
        new CheckedCallers(
            cluster,
            CALLERS,
            PARTITIONS,
            new CheckedCallers.Observer() {
              @Override
              public void succeeded(int lane, long startedAt) {
                timeline.succeeded(lane, startedAt);
              }

              @Override
              public void failed(MachineException failure) {
                timeline.failed(failure);
              }
            });
  }

  @Override
  public void plant() throws Exception {
    callers.plantStaleRead();
  }

  @Override
  public void stopAndCheck(Findings findings) throws Exception {
    callers
        .stopAndCheck()
        .forEach((key, history) -> findings.add(Check.NOT_LINEARIZABLE, 1, key + " " + history));
  }
}
