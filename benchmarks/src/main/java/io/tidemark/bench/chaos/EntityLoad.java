package io.tidemark.bench.chaos;

import io.tidemark.bench.accounts.AccountLoad;
import io.tidemark.bench.accounts.AccountStore;
import io.tidemark.bench.accounts.Accounts;
import io.tidemark.cli.local.ProcessCluster;
import java.io.IOException;

/**
 * Deposits into sharded entities that the module {@code entities} protects. The latency is that of
 * a deposit, with its retries.
 */
final class EntityLoad implements Load {
  private static final int ACCOUNTS = 30;
  private static final int DEPOSITS_PER_SECOND = 30;

  private ProcessCluster cluster;
  private AccountStore store;
  private AccountLoad deposits;

  @Override
  public String name() {
    return "entities";
  }

  @Override
  public String nodeSettings() throws IOException {
    store = AccountStore.refusingFormerOwners();
    return "include required(classpath(\"accounts.conf\"))\n%s = %d"
        .formatted(Accounts.STORE, store.port());
  }

  @Override
  public void start(ProcessCluster started, Timeline timeline) {
    cluster = started;
    deposits =
        new AccountLoad(
            cluster.system().classicSystem(),
            cluster.nodes().addresses(),
            ACCOUNTS,
            DEPOSITS_PER_SECOND);
    deposits.onDeposit(timeline::succeeded);
  }

  /** Waits for some answers of the first owner, which a fault could otherwise end before. */
  @Override
  public void plant() throws Exception {
    deposits.startSecondOwner(store);
    cluster.awaitTopic("two owners", null, any -> deposits.concurrentAnswers() >= 3);
  }

  @Override
  public void stopAndCheck(Findings findings) throws IOException {
    findings.add(Check.LOST, deposits.stop(store) + store.wrong());
    findings.add(Check.OVERLAP, deposits.concurrentAnswers());
    store.close();
  }
}
