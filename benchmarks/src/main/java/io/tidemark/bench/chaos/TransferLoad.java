package io.tidemark.bench.chaos;

import io.tidemark.bench.machines.Transfers;
import io.tidemark.bench.machines.Wallets;
import io.tidemark.cli.local.ProcessCluster;

/** Transfers between machines: a message, its result and a call. Each must count once. */
final class TransferLoad implements Load {
  private static final int CALLERS = 6;

  private Transfers transfers;

  @Override
  public String name() {
    return "transfers";
  }

  @Override
  public String nodeSettings() {
    return "akka.extensions += \"" + Wallets.class.getName() + "\"";
  }

  @Override
  public void start(ProcessCluster cluster, Timeline timeline) {
    transfers =
        new Transfers(
            cluster, Transfers.Mode.RECEIPTS, CALLERS, timeline::succeeded, timeline::failed);
    transfers.start();
  }

  @Override
  public void plant() throws Exception {
    transfers.plant();
  }

  @Override
  public void stopAndCheck(Findings findings) throws Exception {
    Transfers.Faults faults = transfers.stopAndCheck();
    findings.add(Check.LOST, faults.lost());
    findings.add(Check.DUPLICATES, faults.duplicates());
  }
}
