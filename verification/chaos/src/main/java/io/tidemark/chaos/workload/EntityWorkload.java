package io.tidemark.chaos.workload;

import io.tidemark.bench.accounts.AccountLoad;
import io.tidemark.internal.channel.artery.ArteryConnectionMonitor;
import io.tidemark.internal.cli.local.ProcessCluster;

/**
 * The chaos test's workload for sharded, persistent entities. It sends deposits to bank accounts,
 * and checks that the replicated journal stores each acknowledged deposit exactly once and that no
 * account runs on two nodes at once. The reported latency of a deposit includes its retries.
 */
final class EntityWorkload implements ChaosWorkload {
  private static final int ACCOUNTS = 30;
  private static final int DEPOSITS_PER_SECOND = 30;

  private ProcessCluster cluster;
  private OperationTimeline timeline;
  private AccountLoad deposits;

  @Override
  public String name() {
    return "entities";
  }

  @Override
  public String nodeSettings() {
    return "include required(classpath(\"accounts.conf\"))";
  }

  @Override
  public void start(ProcessCluster startedCluster, OperationTimeline operationTimeline) {
    cluster = startedCluster;
    timeline = operationTimeline;
    // The deposits travel through Artery from outside the cluster. As in a client that connects by
    // remoting, something must close the connections to a vanished host.
    ArteryConnectionMonitor.start(cluster.system());
    deposits =
        new AccountLoad(
            cluster.system().classicSystem(),
            cluster.nodes().remotingAddresses(),
            ACCOUNTS,
            DEPOSITS_PER_SECOND);
    deposits.onDeposit(timeline::recordSuccess);
  }

  /**
   * Fakes a duplicate entity and loses a deposit. It waits until both have been noticed, because a
   * fault could otherwise stop the real entity before it has sent an overlapping reply.
   */
  @Override
  public void plantViolations() throws Exception {
    deposits.plantSecondOwner();
    cluster.awaitCluster("two owners", any -> deposits.concurrentAnswers() >= 3);
    cluster.awaitCluster("a lost deposit", any -> plantLoss());
  }

  private boolean plantLoss() {
    deposits.plantLoss();
    return deposits.lostSoFar() > 0;
  }

  @Override
  public void stopAndCheck(ViolationLog violations) throws InterruptedException {
    AccountLoad.Audit audit = deposits.stop();
    for (long i = 0; i < deposits.failedPersists(); i++) {
      timeline.recordFailure("a write or a recovery of an entity");
    }
    violations.add(ViolationKind.LOST, audit.lost());
    violations.add(ViolationKind.DUPLICATES, audit.duplicates());
    violations.add(ViolationKind.OVERLAP, deposits.concurrentAnswers());
  }
}
