package io.tidemark.chaos.workload;

import io.tidemark.bench.machines.WalletTransferLoad;
import io.tidemark.bench.machines.WalletsExtension;
import io.tidemark.internal.cli.local.ProcessCluster;

/**
 * The chaos test's workload for messages between state machines and for external calls (side
 * effects). One wallet state machine sends a numbered coin to another, and makes an external call
 * when the reply arrives. The test checks that each coin and each call's result is applied exactly
 * once.
 */
final class TransferWorkload implements ChaosWorkload {
  private static final int CLIENTS = 6;

  private WalletTransferLoad transfers;

  @Override
  public String name() {
    return "transfers";
  }

  @Override
  public String nodeSettings() {
    return "akka.extensions += \"" + WalletsExtension.class.getName() + "\"";
  }

  @Override
  public void start(ProcessCluster cluster, OperationTimeline timeline) {
    transfers =
        new WalletTransferLoad(cluster, CLIENTS, timeline::recordSuccess, timeline::recordFailure);
    transfers.start();
  }

  @Override
  public void plantViolations() throws Exception {
    transfers.plant();
  }

  @Override
  public void stopAndCheck(ViolationLog violations) throws Exception {
    WalletTransferLoad.Faults faults = transfers.stopAndCheck();
    violations.add(ViolationKind.LOST, faults.lost());
    violations.add(ViolationKind.DUPLICATES, faults.duplicates());
  }
}
