package io.tidemark.backups;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingLong;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.BackupAdmin;
import io.tidemark.client.RestoreOptions;
import io.tidemark.common.Backup;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machines.Machines;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.ForkedJava;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three node processes are backed up under load and SIGKILL. Each moment fills a new cluster. */
@Tag("long")
@Tag("restores")
class RestoredTransfersTest {
  private static final int MOMENTS = Integer.getInteger("tidemark.transfers.moments", 2);
  private static final int KILLS = Integer.getInteger("tidemark.transfers.kills", 1);
  private static final List<String> TELLERS = List.of("ada", "bob", "eve");

  @TempDir private Path dir;
  private final List<Teller> tellers = new ArrayList<>();

  /** A backup on request, and the transfers that were acknowledged before the request. */
  private record Taken(Backup backup, Map<String, Long> acknowledged) {}

  private final List<Taken> taken = new ArrayList<>();

  /** Without a cluster they would spin, beside the next tests of this JVM. */
  @AfterEach
  void stopTellers() {
    tellers.forEach(Teller::cancel);
  }

  @Test
  void
      backups_taken_under_load_and_node_kills_restore_only_complete_transactions_and_matching_balances()
          throws Exception {
    String url = TestStore.url(dir);

    List<Backup> backups = transferUnderKills(url);

    for (int i = 0; i < MOMENTS; i++) {
      restoreAndCheck(url, backups.get(i * (backups.size() - 1) / Math.max(1, MOMENTS - 1)));
    }
  }

  /** Returns the backups from the first request to the last, with the automatic ones between. */
  private List<Backup> transferUnderKills(String url) throws Exception {
    List<String> options =
        List.of(
            "-Xmx256m",
            "-Dakka.fail-mixed-versions=off",
            "-Dakka.extensions.0=" + Bank.class.getName(),
            "-Dtidemark.backup.interval=500ms",
            "-Dtidemark.backup.upload-interval=2s");
    try (ForkedCluster cluster = new ForkedCluster(ForkedJava.tests(), options)) {
      cluster.nodes().withArgument("--backup=" + url);
      cluster.start().createTopic(Teller.TOPIC, Bank.ACCOUNTS);
      BackupAdmin admin = cluster.client().admin().backups();
      var banks =
          Machines.connect(cluster.system(), cluster.nodes().clientAddresses()).init(Bank.TYPE);
      TELLERS.forEach(it -> tellers.add(new Teller(it, banks.refFor(it), cluster.client())));
      takeAfterMoreTransfers(cluster);
      for (int kill = 0; kill < KILLS; kill++) {
        if (kill > 0) {
          cluster.awaitInSync(TopicName.TRANSACTIONS);
        }
        int node =
            kill % 2 == 0
                ? cluster.killCoordinator(
                    TopicName.TRANSACTIONS, TELLERS.get(kill % TELLERS.size()))
                : cluster.killLeader(Teller.TOPIC, kill);
        takeAfterMoreTransfers(cluster);
        if (kill < KILLS - 1) {
          cluster.nodes().start(node);
        }
      }
      long first = taken.get(0).backup().id();
      List<Backup> backups = List.of();
      while (backups.size() < MOMENTS) {
        backups = await(admin.list("")).stream().filter(it -> it.id() >= first).toList();
        if (backups.size() < MOMENTS) {
          takeAfterMoreTransfers(cluster);
        }
      }
      for (Teller teller : tellers) {
        teller.stop();
      }
      assertEquals(List.of(), patiently(admin.verify("", it -> {})).problems());
      return backups;
    }
  }

  private void takeAfterMoreTransfers(ForkedCluster cluster) throws Exception {
    Map<String, Long> before = acknowledged();
    cluster.awaitThat(
        "transfers", () -> tellers.stream().allMatch(it -> it.done() > before.get(it.name()) + 10));
    Map<String, Long> acknowledged = acknowledged();
    taken.add(
        new Taken(patiently(cluster.client().admin().backups().take(it -> {})), acknowledged));
  }

  private Map<String, Long> acknowledged() {
    return tellers.stream().collect(toMap(Teller::name, Teller::done));
  }

  private void restoreAndCheck(String url, Backup moment) throws Exception {
    try (TidemarkTestKit restored = TidemarkTestKit.singleNode().start()) {
      BackupAdmin admin = restored.client().admin().backups();

      assertEquals(
          moment, patiently(admin.restore(RestoreOptions.from(url).at(moment.time()), it -> {})));

      var banks = Machines.get(restored.node(1)).init(Bank.TYPE);
      List<String> bookings =
          restored.read(Teller.TOPIC, Deserializer.string(), IsolationLevel.READ_COMMITTED);
      for (String teller : TELLERS) {
        String which = teller + " in " + moment;
        long committed = checkTransactions(which, teller, bookings);
        Bank.Accounts accounts = await(banks.refFor(teller).ask(new Bank.Get()));
        System.out.printf("%s: %s transactions, %s%n", which, committed, accounts);

        assertEquals(0, accounts.balances().stream().mapToLong(it -> it).sum(), which);
        assertEquals(Bank.Accounts.after(accounts.last()), accounts, which);
        long ahead = accounts.last() - committed;
        assertThat(ahead).as(which + " is not one instant").isNotNegative().isLessThanOrEqualTo(1);
        for (Taken earlier : taken) {
          if (earlier.backup().id() <= moment.id()) {
            assertThat(committed)
                .as(which + " lacks transfers of " + earlier)
                .isGreaterThanOrEqualTo(earlier.acknowledged().get(teller));
          }
        }
      }
    }
  }

  /** Returns the number of transfers. Each must be whole, and none may be left out. */
  private static long checkTransactions(String which, String teller, List<String> bookings) {
    Map<Long, Long> sums =
        bookings.stream()
            .map(it -> it.split(" "))
            .filter(it -> it[0].equals(teller))
            .collect(
                groupingBy(it -> Long.parseLong(it[1]), summingLong(it -> Long.parseLong(it[2]))));
    assertEquals(
        LongStream.rangeClosed(1, sums.size()).boxed().collect(toMap(it -> it, it -> 0L)),
        sums,
        which);
    return sums.size();
  }

  private static <T> T patiently(CompletionStage<T> call) throws Exception {
    return call.toCompletableFuture().get(Polling.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }
}
