package io.tidemark.example.checkout;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;

/** A state machine that holds the money of one buyer or seller, and refuses an overdraft. */
record Wallet(long balanceCents) {
  enum DebitResult {
    DEBITED,
    INSUFFICIENT_FUNDS
  }

  record Debit(long cents) implements Command<Wallet, DebitResult> {}

  record Credit(long cents) implements Command<Wallet, Done> {}

  record GetBalance() implements Query<Wallet, Long> {}

  /** A change of the balance, which is negative for a debit. */
  record Booked(long cents) {}

  static final MachineType<Booked, Wallet> TYPE =
      MachineType.<Booked, Wallet>of("wallet", new Wallet(0))
          .onCommand(Debit.class, Wallet::debit)
          .onCommand(Credit.class, Wallet::credit)
          .onQuery(GetBalance.class, (wallet, query) -> wallet.balanceCents())
          .onEvent(Booked.class, Wallet::booked);

  private Effect<Booked, Wallet, DebitResult> debit(
      Debit command, Effects<Booked, Wallet> effects) {
    if (balanceCents < command.cents()) {
      return effects.reply(DebitResult.INSUFFICIENT_FUNDS);
    }
    return effects.persist(new Booked(-command.cents())).thenReply(wallet -> DebitResult.DEBITED);
  }

  private Effect<Booked, Wallet, Done> credit(Credit command, Effects<Booked, Wallet> effects) {
    return effects.persist(new Booked(command.cents())).thenReply(wallet -> Done.done());
  }

  private Wallet booked(Booked event) {
    return new Wallet(balanceCents + event.cents());
  }
}
