package io.tidemark.example.checkout;

import io.tidemark.machine.Command;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Query;

/** The money of one person. It is never negative. */
final class Wallet {
  record Debit(long cents) implements Command<Long, Boolean> {}

  record Credit(long cents) implements Command<Long, Long> {}

  record Balance() implements Query<Long, Long> {}

  record Booked(long cents) {}

  static final MachineType<Booked, Long> TYPE =
      MachineType.<Booked, Long>of("wallet", 0L)
          .onCommand(
              Debit.class,
              (cents, it, e) ->
                  cents < it.cents
                      ? e.reply(false)
                      : e.persist(new Booked(-it.cents)).thenReply(after -> true))
          .onCommand(Credit.class, (s, it, e) -> e.persist(new Booked(it.cents)).thenReply(n -> n))
          .onQuery(Balance.class, (cents, it) -> cents)
          .onEvent(Booked.class, (cents, it) -> cents + it.cents);
}
