package io.tidemark.example.life;

import akka.Done;
import io.tidemark.machine.Command;
import io.tidemark.machine.Effect;
import io.tidemark.machine.Effects;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Query;
import java.time.Duration;
import org.pcollections.PVector;
import org.pcollections.TreePVector;

/** A machine that books a line for each step of a transfer. It would book a repeated step twice. */
record Account(long balance, PVector<String> lines) {
  record Transfer(long id, String to, long amount) implements Command<Account, Done> {}

  record Credit(long id, long amount) implements Command<Account, Done> {}

  record Remind(String what, long id) implements Command<Account, Done> {}

  record Statement() implements Query<Account, String> {}

  record Booked(String line, long amount) {}

  static final MachineType<Booked, Account> TYPE =
      MachineType.<Booked, Account>of("account", new Account(0, TreePVector.empty()))
          .onCommand(
              Transfer.class,
              (account, it, e) ->
                  book(e, "sent", it.id, -it.amount)
                      .send(Account.TYPE, it.to, new Credit(it.id, it.amount))
                      .startTimer(
                          "settle-" + it.id, new Remind("settled", it.id), Duration.ofSeconds(2))
                      .startTimerAt(
                          "idle", new Remind("idle", it.id), e.now().plus(Duration.ofDays(1)))
                      .thenReply(after -> Done.done()))
          .onCommand(
              Credit.class,
              (account, it, e) ->
                  book(e, "received", it.id, it.amount).thenReply(after -> Done.done()))
          .onResult(Credit.class, (account, it, done, e) -> book(e, "confirmed", it.id, 0))
          .onCommand(
              Remind.class,
              (account, it, e) -> book(e, it.what, it.id, 0).thenReply(after -> Done.done()))
          .onQuery(
              Statement.class,
              (account, it) -> account.balance + "\n" + String.join("\n", account.lines))
          .onEvent(
              Booked.class,
              (account, it) ->
                  new Account(account.balance + it.amount, account.lines.plus(it.line)));

  private static Effect.Builder<Booked, Account> book(
      Effects<Booked, Account> e, String what, long id, long amount) {
    return e.persist(new Booked(Lines.of(what, id), amount));
  }
}
