package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.testkit.Bank.One;
import io.tidemark.testkit.Bank.Three;
import io.tidemark.testkit.Bank.Two;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Three JVMs go through releases 1, 2, 1, 2 and 3, while callers of all releases pay. */
@Tag("long")
@Tag("state-machines")
class RollingReleasesTest {
  private static final int ACCOUNTS = 7;
  private static final AtomicInteger RELEASE = new AtomicInteger(1);

  @RegisterExtension
  static final TidemarkProcesses NODES =
      TidemarkProcesses.threeNodes(Bank.class)
          .withArguments(id -> List.of(RELEASE.toString()))
          .withJvmOptions("-Xmx256m", "-XX:+UseSerialGC");

  private final MachineSet<?, One.Account> one = connect(One.TYPE);
  private final MachineSet<?, Two.Account> two = connect(Two.TYPE);
  private final MachineSet<?, Three.Wallet> three = connect(Three.TYPE);
  private final AtomicLong payments = new AtomicLong();
  private final AtomicBoolean isOver = new AtomicBoolean();

  private static <S> MachineSet<?, S> connect(MachineType<?, S> type) {
    return Machines.connect(NODES.system(), NODES.addresses()).init(type);
  }

  @Test
  void
      rolling_upgrades_and_a_rollback_keep_balances_and_timers_correct_and_fail_no_compatible_payment() {
    CompletableFuture<Void> load = CompletableFuture.runAsync(this::pay);
    try {
      deploy(2, load);
      await(two.refFor("gold").ask(new Two.Pay(1, "first", 500)));
      deploy(1, load);
      Throwable rejection =
          await(
              one.refFor("gold")
                  .ask(new One.Pay(1, "refused"))
                  .handle((reply, failure) -> failure));
      assertTrue(String.valueOf(rejection).contains("points"), String.valueOf(rejection));
      deploy(2, load);
      deploy(3, load);
    } finally {
      isOver.set(true);
    }
    await(load);

    assertBecomes("gold", new Three.Wallet(/* cents= */ 2, /* timers= */ 1, /* bonus= */ 1_000));
    for (int account = 0; account < ACCOUNTS; account++) {
      var paid =
          java.util.stream.LongStream.iterate(account, n -> n < payments.get(), n -> n + ACCOUNTS)
              .summaryStatistics();
      assertBecomes("account-" + account, new Three.Wallet(2 * paid.getSum(), paid.getCount(), 0));
    }
    System.out.println(payments + " payments");
  }

  private void pay() {
    for (long n = 0; !isOver.get(); n = payments.incrementAndGet()) {
      String id = "account-" + n % ACCOUNTS;
      String key = "payment-" + n;
      switch ((int) (n % 3)) {
        case 0 -> await(one.refFor(id).ask(new One.Pay(n, key)));
        case 1 -> await(two.refFor(id).ask(new Two.Pay(n, key, 0)));
        default -> await(three.refFor(id).ask(new Three.Pay(n, key, 0)));
      }
    }
  }

  private void deploy(int release, CompletableFuture<Void> load) {
    RELEASE.set(release);
    for (int id = 1; id <= 3; id++) {
      long before = payments.get();
      Awaitility.await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> load.isDone() || payments.get() > before + 100);
      // It throws if a payment has failed.
      load.getNow(null);
      NODES.awaitInSync(One.TYPE.topic());
      NODES.stop(id);
      NODES.restart(id);
      NODES.awaitReady(id);
      NODES.awaitLog(id, "Started release " + release);
    }
  }

  private void assertBecomes(String id, Three.Wallet expected) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .untilAsserted(
            () -> assertEquals(expected, await(three.refFor(id).ask(new Three.Get())), id));
  }
}
