package io.tidemark.bench.machines;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.machines.WalletsExtension.Wallet;
import io.tidemark.internal.cli.local.BlockingRequests;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.Machines;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Generates messages between state machines, and checks that each is applied exactly once and in
 * order. Each simulated client has two wallet state machines (see {@link WalletsExtension}), and
 * repeatedly tells one to send a numbered coin to the other. Because delivery is asynchronous, a
 * transfer counts as complete only when a query shows that the payer has its receipt, which needs
 * the coin's arrival, the result of that message, and the result of an external call.
 */
public final class WalletTransferLoad {
  private static final long STOP_MILLIS = 120_000;
  private static final Executor LATER =
      CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS, Runnable::run);

  /** Is told of each transfer that has arrived. Any thread calls it. */
  public interface Observer {
    /**
     * @param startedAt by {@link System#nanoTime}, when the transfer began
     */
    void arrived(int caller, long startedAt);
  }

  public record Faults(long lost, long duplicates) {
    Faults plus(Faults other) {
      return new Faults(lost + other.lost, duplicates + other.duplicates);
    }
  }

  private final MachineSet<?, Wallet> wallets;
  private final Observer observer;
  private final Consumer<String> failures;
  private final List<Caller> callers;
  private volatile boolean stopped;

  /**
   * @param failures gets the reason of each failed call, which is then repeated
   */
  public WalletTransferLoad(
      ProcessCluster cluster, int count, Observer observer, Consumer<String> failures) {
    this.wallets =
        Machines.connect(cluster.system(), cluster.nodes().clientAddresses())
            .init(WalletsExtension.TYPE);
    this.observer = observer;
    this.failures = failures;
    this.callers = IntStream.range(0, count).mapToObj(Caller::new).toList();
  }

  public void start() {
    callers.forEach(Caller::beginTransfer);
  }

  /** Makes one coin get lost, and one arrive twice. */
  public void plant() throws Exception {
    await(wallets.refFor("planted").ask(new WalletsExtension.Credit(2)));
    await(wallets.refFor("planted").ask(new WalletsExtension.Credit(2)));
  }

  /** A coin that does not arrive within two minutes counts as lost. */
  public Faults stopAndCheck() throws Exception {
    stopped = true;
    BlockingRequests.awaitQuietly(
        CompletableFuture.allOf(
            callers.stream().map(it -> it.ended).toArray(CompletableFuture<?>[]::new)),
        STOP_MILLIS);
    Faults all = check(wallets.refFor("planted"), 0);
    for (Caller it : callers) {
      all = all.plus(check(it.payee, it.paid));
      all = all.plus(check(it.payer, it.paid));
    }
    return all;
  }

  private static Faults check(MachineRef<Wallet> wallet, long coins) throws Exception {
    Wallet found = await(wallet.ask(new WalletsExtension.Get()));
    return new Faults(found.skipped() + Math.max(0, coins - found.arrived()), found.repeated());
  }

  private <R> void retryUntilReply(Supplier<CompletionStage<R>> call, Consumer<R> then) {
    call.get()
        .whenComplete(
            (reply, failure) -> {
              if (failure == null) {
                then.accept(reply);
              } else {
                failures.accept(failure.toString());
                LATER.execute(() -> retryUntilReply(call, then));
              }
            });
  }

  /**
   * Uses random IDs to cover all pairs of partitions. Sequential IDs would repeat the same pairs.
   */
  private MachineRef<Wallet> newWallet() {
    return wallets.refFor(Long.toString(ThreadLocalRandom.current().nextLong(1L << 50), 36));
  }

  private final class Caller {
    private final int number;
    private final MachineRef<Wallet> payer = newWallet();
    private final MachineRef<Wallet> payee = newWallet();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private long startedAt;
    private volatile long paid;

    Caller(int number) {
      this.number = number;
    }

    void beginTransfer() {
      startedAt = System.nanoTime();
      if (stopped) {
        ended.complete(null);
      } else {
        pay(paid + 1);
      }
    }

    private void pay(long coin) {
      retryUntilReply(
          () -> payer.ask(new WalletsExtension.Pay(payee.id(), coin)),
          reply -> {
            paid = coin;
            LATER.execute(this::awaitArrival);
          });
    }

    private void awaitArrival() {
      retryUntilReply(
          () -> payer.ask(new WalletsExtension.Get()),
          wallet -> {
            if (wallet.arrived() < paid) {
              LATER.execute(this::awaitArrival);
            } else {
              observer.arrived(number, startedAt);
              beginTransfer();
            }
          });
    }
  }
}
