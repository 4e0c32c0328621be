package io.tidemark.testkit;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import io.tidemark.machines.SchemaChange;
import java.time.Duration;
import java.util.List;

/** Three releases of an application. Each payment is booked at once, and again by a timer. */
public final class Bank {
  private static final Duration DELAY = Duration.ofSeconds(15);

  interface One {
    record Pay(long amount, String key) implements Command<Account, Account> {}

    record Repeat(long amount) implements Command<Account, Account> {}

    record Get() implements Query<Account, Account> {}

    record Paid(long amount, boolean isTimer) {}

    record Account(long amount, long timers) {}

    MachineType<Paid, Account> TYPE =
        MachineType.<Paid, Account>of("bank", new Account(0, 0))
            .onCommand(
                Pay.class,
                (state, it, effect) ->
                    effect
                        .persist(new Paid(it.amount(), false))
                        .startTimer(it.key(), new Repeat(it.amount()), DELAY)
                        .thenReply(now -> now))
            .onCommand(
                Repeat.class,
                (state, it, effect) ->
                    effect.persist(new Paid(it.amount(), true)).thenReply(now -> now))
            .onQuery(Get.class, (state, it) -> state)
            .onEvent(
                Paid.class,
                (state, it) ->
                    new Account(
                        state.amount() + it.amount(), state.timers() + (it.isTimer() ? 1 : 0)));
  }

  /** Adds points, and renames the amount. */
  interface Two {
    record Pay(long amount, String key, long points) implements Command<Account, Account> {}

    record Repeat(long cents, long points) implements Command<Account, Account> {}

    record Get() implements Query<Account, Account> {}

    record Paid(long cents, boolean isTimer, long points) {}

    record Account(long cents, long timers, long points) {}

    MachineType<Paid, Account> TYPE =
        MachineType.<Paid, Account>of(
                "bank", new Account(/* cents= */ 0, /* timers= */ 0, /* points= */ 0))
            .onCommand(
                Pay.class,
                (state, it, effect) ->
                    effect
                        .persist(new Paid(it.amount(), false, it.points()))
                        .startTimer(it.key(), new Repeat(it.amount(), it.points()), DELAY)
                        .thenReply(now -> now))
            .onCommand(
                Repeat.class,
                (state, it, effect) ->
                    effect.persist(new Paid(it.cents(), true, it.points())).thenReply(now -> now))
            .onQuery(Get.class, (state, it) -> state)
            .onEvent(
                Paid.class,
                (state, it) ->
                    new Account(
                        state.cents() + it.cents(),
                        state.timers() + (it.isTimer() ? 1 : 0),
                        state.points() + it.points()))
            .withSchemaChange(second(Pay.class, Repeat.class, Paid.class, Account.class));
  }

  /** Renames the state, and a field of the command. */
  interface Three {
    record Pay(long cents, String key, long points) implements Command<Wallet, Wallet> {}

    record Repeat(long cents, long points) implements Command<Wallet, Wallet> {}

    record Get() implements Query<Wallet, Wallet> {}

    record Wallet(long cents, long timers, long bonus) {}

    MachineType<Two.Paid, Wallet> TYPE =
        MachineType.<Two.Paid, Wallet>of(
                "bank", new Wallet(/* cents= */ 0, /* timers= */ 0, /* bonus= */ 0))
            .onCommand(
                Pay.class,
                (state, it, effect) ->
                    effect
                        .persist(new Two.Paid(it.cents(), false, it.points()))
                        .startTimer(it.key(), new Repeat(it.cents(), it.points()), DELAY)
                        .thenReply(now -> now))
            .onCommand(
                Repeat.class,
                (state, it, effect) ->
                    effect
                        .persist(new Two.Paid(it.cents(), true, it.points()))
                        .thenReply(now -> now))
            .onQuery(Get.class, (state, it) -> state)
            .onEvent(
                Two.Paid.class,
                (state, it) ->
                    new Wallet(
                        state.cents() + it.cents(),
                        state.timers() + (it.isTimer() ? 1 : 0),
                        state.bonus() + it.points()))
            .withSchemaChange(second(Pay.class, Repeat.class, Two.Paid.class, Wallet.class))
            .withSchemaChange(
                SchemaChange.toVersion(3)
                    .renameClass("Account", Wallet.class)
                    .renameField(Wallet.class, "points", "bonus")
                    .renameField(Pay.class, "amount", "cents"));
  }

  private Bank() {}

  private static SchemaChange second(Class<?> command, Class<?>... stored) {
    SchemaChange migration = SchemaChange.toVersion(2).addField(command, "points", 0L);
    for (Class<?> each : stored) {
      migration = migration.renameField(each, "amount", "cents").addField(each, "points", 0L);
    }
    return migration;
  }

  public static void main(String[] release) {
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "counter", ConfigFactory.load("counter"));
    Tidemark.get(system).joinCluster(system::terminate);
    Machines.get(system)
        .init(
            List.<MachineType<?, ?>>of(One.TYPE, Two.TYPE, Three.TYPE)
                .get(Integer.parseInt(release[0]) - 1));
    System.out.println("Started release " + release[0]);
  }
}
