package io.tidemark.backups;

import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.ExtensionIdProvider;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Accounts in a state machine. A node runs it if {@code akka.extensions} names this class. */
public final class Bank extends AbstractExtensionId<Bank.Started> implements ExtensionIdProvider {
  static final int ACCOUNTS = 6;

  /** The number decides the accounts and the amount, so a test can work out each balance. */
  public record Transfer(long number) implements Command<Accounts, Long> {
    List<Booked> bookings() {
      int from = (int) (number % ACCOUNTS);
      int to = (int) ((from + 1 + number % (ACCOUNTS - 1)) % ACCOUNTS);
      long amount = 1 + number * 37 % 101;
      return List.of(new Booked(number, from, -amount), new Booked(number, to, amount));
    }
  }

  public record Get() implements Query<Accounts, Accounts> {}

  public record Booked(long number, int account, long amount) {}

  /**
   * @param last the number of the last transfer
   */
  public record Accounts(long last, List<Long> balances) {
    static final Accounts EMPTY = new Accounts(0, Collections.nCopies(ACCOUNTS, 0L));

    Accounts with(Booked it) {
      List<Long> after = new ArrayList<>(balances);
      after.set(it.account(), after.get(it.account()) + it.amount());
      return new Accounts(it.number(), List.copyOf(after));
    }

    /** The accounts after the transfers from 1 to this one. */
    static Accounts after(long last) {
      Accounts accounts = EMPTY;
      for (long number = 1; number <= last; number++) {
        for (Booked it : new Transfer(number).bookings()) {
          accounts = accounts.with(it);
        }
      }
      return accounts;
    }
  }

  static final MachineType<Booked, Accounts> TYPE =
      MachineType.<Booked, Accounts>of("bank", Accounts.EMPTY)
          .onCommand(
              Transfer.class,
              (accounts, transfer, effect) ->
                  transfer.number() <= accounts.last()
                      ? effect.reply(accounts.last())
                      : effect.persistAll(transfer.bookings()).thenReply(Accounts::last))
          .onQuery(Get.class, (accounts, get) -> accounts)
          .onEvent(Booked.class, Accounts::with)
          .withPartitions(2);

  /** There is nothing to be asked of it. */
  public static final class Started implements Extension {}

  @Override
  public Bank lookup() {
    return this;
  }

  @Override
  public Started createExtension(ExtendedActorSystem system) {
    Machines.get(Adapter.toTyped(system)).init(TYPE);
    return new Started();
  }
}
