package io.tidemark.example.life;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;
import java.time.Duration;
import org.pcollections.PVector;
import org.pcollections.TreePVector;

/**
 * A bank account as a state machine, which adds a line to its statement for each deposit, and
 * whenever one of its timers fires. It is deliberately not idempotent, so a command or timer that
 * runs twice shows up as a duplicate line.
 */
record Account(long balance, PVector<String> lines) {
  record Deposit(long id, long amount) implements Command<Account, Done> {}

  record Remind(String what, long id) implements Command<Account, Done> {}

  record Statement() implements Query<Account, String> {}

  record Booked(String line, long amount) {}

  static final MachineType<Booked, Account> TYPE =
      MachineType.<Booked, Account>of("account", new Account(0, TreePVector.empty()))
          .onCommand(
              Deposit.class,
              (account, command, effects) ->
                  book(effects, "deposited", command.id, command.amount)
                      .startTimer(
                          "settle-" + command.id,
                          new Remind("settled", command.id),
                          Duration.ofSeconds(2))
                      .startTimerAt(
                          "idle",
                          new Remind("idle", command.id),
                          effects.now().plus(Duration.ofDays(1)))
                      .thenReply(after -> Done.done()))
          .onCommand(
              Remind.class,
              (account, command, effects) ->
                  book(effects, command.what, command.id, 0).thenReply(after -> Done.done()))
          .onQuery(
              Statement.class,
              (account, query) -> account.balance + "\n" + String.join("\n", account.lines))
          .onEvent(
              Booked.class,
              (account, event) ->
                  new Account(account.balance + event.amount, account.lines.plus(event.line)));

  private static Effect.Builder<Booked, Account> book(
      Effects<Booked, Account> effects, String what, long id, long amount) {
    return effects.persist(new Booked(Lines.of(what, id), amount));
  }
}
