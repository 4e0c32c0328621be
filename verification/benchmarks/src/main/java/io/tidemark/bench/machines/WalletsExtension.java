package io.tidemark.bench.machines;

import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.ExtensionIdProvider;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import java.util.concurrent.CompletableFuture;

/**
 * An Akka extension that starts the wallet state machines with which the chaos test checks messages
 * between state machines. A wallet sends consecutively numbered coins to another wallet. The
 * receiver counts gaps and repetitions in the numbers, which reveal lost and duplicated messages.
 */
public final class WalletsExtension extends AbstractExtensionId<Extension>
    implements ExtensionIdProvider {
  /** Has no effect if it is repeated. */
  record Pay(String to, long coin) implements Command<Wallet, Long> {}

  /** A credit without a receipt, with which the test plants a violation. */
  record Credit(long coin) implements Command<Wallet, Long> {}

  /** A credit whose reply makes the payer start an external call, and record that call's result. */
  record CreditWithReceipt(long coin) implements Command<Wallet, Long> {}

  record Print(long coin) implements ExternalCall<Long> {}

  record Get() implements Query<Wallet, Wallet> {}

  sealed interface Event {}

  record Paid(long coin) implements Event {}

  /** A coin at the payee, or its receipt at the payer. */
  record Arrived(long coin) implements Event {}

  /** Coins are numbered from 1. One that was overtaken counts as skipped, and as repeated. */
  record Wallet(long paid, long arrived, long skipped, long repeated) {
    Wallet afterPayment(Paid it) {
      return new Wallet(it.coin(), arrived, skipped + it.coin() - paid - 1, repeated);
    }

    Wallet afterArrival(Arrived it) {
      return it.coin() > arrived
          ? new Wallet(paid, it.coin(), skipped + it.coin() - arrived - 1, repeated)
          : new Wallet(paid, arrived, skipped, repeated + 1);
    }
  }

  static final MachineType<Event, Wallet> TYPE =
      MachineType.<Event, Wallet>of("wallet", new Wallet(0, 0, 0, 0))
          .withPartitions(3)
          .onCommand(Pay.class, WalletsExtension::pay)
          .onCommand(Credit.class, (wallet, it, effect) -> credit(it.coin(), effect))
          .onCommand(CreditWithReceipt.class, (wallet, it, effect) -> credit(it.coin(), effect))
          .onResult(
              CreditWithReceipt.class,
              (wallet, sent, coin, effect) -> effect.none().call(new Print(coin)))
          .onResult(Print.class, (wallet, sent, coin, effect) -> effect.persist(new Arrived(coin)))
          .onQuery(Get.class, (wallet, get) -> wallet)
          .onEvent(Paid.class, Wallet::afterPayment)
          .onEvent(Arrived.class, Wallet::afterArrival);

  private static Effect<Event, Wallet, Long> pay(
      Wallet wallet, Pay it, Effects<Event, Wallet> effect) {
    if (it.coin() <= wallet.paid()) {
      return effect.reply(wallet.paid());
    }
    return effect
        .persist(new Paid(it.coin()))
        .send(TYPE, it.to(), new CreditWithReceipt(it.coin()))
        .thenReply(Wallet::paid);
  }

  private static Effect<Event, Wallet, Long> credit(long coin, Effects<Event, Wallet> effect) {
    return effect.persist(new Arrived(coin)).thenReply(after -> coin);
  }

  @Override
  public WalletsExtension lookup() {
    return this;
  }

  @Override
  public Extension createExtension(ExtendedActorSystem classic) {
    Machines.get(Adapter.toTyped(classic))
        .init(
            TYPE,
            ExternalCalls.on(Print.class, it -> CompletableFuture.completedFuture(it.coin())));
    return new Extension() {};
  }
}
