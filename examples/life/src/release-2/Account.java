package io.tidemark.example.life;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;
import io.tidemark.machines.SchemaChange;
import java.time.Duration;
import org.pcollections.PVector;
import org.pcollections.TreePVector;

/** The second release changes the classes of the state, the event, a command and the timers. */
record Account(long total, PVector<String> lines, String currency) {
  record Deposit(long id, long cents) implements Command<Account, Done> {}

  record Due(String what, long id) implements Command<Account, Done> {}

  record Statement() implements Query<Account, String> {}

  record Posted(String line, long cents) {}

  static final MachineType<Posted, Account> TYPE =
      MachineType.<Posted, Account>of("account", new Account(0, TreePVector.empty(), "EUR"))
          .onCommand(
              Deposit.class,
              (account, command, effects) ->
                  book(effects, "deposited", command.id, command.cents)
                      .startTimer(
                          "settle-" + command.id,
                          new Due("settled", command.id),
                          Duration.ofSeconds(2))
                      .startTimerAt(
                          "idle",
                          new Due("idle", command.id),
                          effects.now().plus(Duration.ofDays(1)))
                      .thenReply(after -> Done.done()))
          .onCommand(
              Due.class,
              (account, command, effects) ->
                  book(effects, command.what, command.id, 0).thenReply(after -> Done.done()))
          .onQuery(
              Statement.class,
              (account, query) -> account.total + "\n" + String.join("\n", account.lines))
          .onEvent(
              Posted.class,
              (account, event) ->
                  new Account(
                      account.total + event.cents,
                      account.lines.plus(event.line),
                      account.currency))
          .withSchemaChange(
              SchemaChange.toVersion(2)
                  .renameClass("Booked", Posted.class)
                  .renameClass("Remind", Due.class)
                  .renameField(Account.class, "balance", "total")
                  .renameField(Deposit.class, "amount", "cents")
                  .renameField(Posted.class, "amount", "cents")
                  .addField(Account.class, "currency", "EUR"));

  private static Effect.Builder<Posted, Account> book(
      Effects<Posted, Account> effects, String what, long id, long cents) {
    return effects.persist(new Posted(Lines.of(what, id), cents));
  }
}
