package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import io.tidemark.machines.SchemaChange;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The examples of docs/stored-classes.md#schema-evolution. */
class ChangeExamplesTest {
  record Pay(int amount) implements Command<Object, Done> {}

  record Balance() implements Query<Object, Long> {}

  interface First {
    record Paid(int amount) {}

    record Account(long amount, String note) {}
  }

  record PaidAsInt(int amount) {}

  record Paid(BigDecimal amount) {}

  record Wallet(long cents, long points) {}

  private static final MachineType<First.Paid, First.Account> FIRST = first(0, 1);

  private static final SchemaChange SECOND =
      SchemaChange.toVersion(2)
          .renameClass("Account", Wallet.class)
          .renameField(Wallet.class, "amount", "cents")
          .addField(Wallet.class, "points", 0L)
          .removeField(Wallet.class, "note", String.class, "")
          .changeEmptyState(new Wallet(0, 0))
          .convert(
              PaidAsInt.class,
              Paid.class,
              old -> new Paid(BigDecimal.valueOf(old.amount())),
              paid -> new PaidAsInt(paid.amount().intValue()));

  private static final MachineType<Paid, Wallet> UNDECLARED =
      MachineType.<Paid, Wallet>of("wallet", new Wallet(50, 0))
          .onCommand(
              Pay.class,
              (state, it, effect) ->
                  effect
                      .persist(new Paid(BigDecimal.valueOf(it.amount())))
                      .thenReply(now -> Done.done()))
          .onQuery(Balance.class, (state, it) -> state.cents())
          .onEvent(
              Paid.class,
              (state, it) ->
                  new Wallet(state.cents() + it.amount().longValueExact(), state.points()))
          .withPartitions(1);

  private static final MachineType<Paid, Wallet> WALLET = UNDECLARED.withSchemaChange(SECOND);

  private static MachineType<First.Paid, First.Account> first(long empty, int factor) {
    return MachineType.<First.Paid, First.Account>of("wallet", new First.Account(empty, ""))
        .onCommand(
            Pay.class,
            (state, it, effect) ->
                effect.persist(new First.Paid(it.amount())).thenReply(now -> Done.done()))
        .onQuery(Balance.class, (state, it) -> state.amount())
        .onEvent(
            First.Paid.class,
            (state, it) -> new First.Account(state.amount() + factor * it.amount(), state.note()))
        .withPartitions(1);
  }

  @Test
  void the_serialized_samples_of_earlier_releases_are_still_readable() {
    MachineTestKit.of(WALLET)
        .checkSamples(
            Path.of("src/test/samples/wallet.txt"),
            kit -> {
              kit.ask(WALLET, "anna", new Pay(5));
              kit.ask(WALLET, "anna", new Balance());
            });
  }

  @Test
  void check_samples_detects_undeclared_schema_changes_and_extends_the_file_only_for_a_new_release(
      @TempDir Path directory) throws IOException {
    Path file = directory.resolve("new/wallet.txt");
    checkSamples(FIRST, file, new Pay(5));
    String first = Files.readString(file);

    assertFound(UNDECLARED, file, "renameClass");
    assertFound(first(50, 1), file, "changeEmptyState");
    assertFound(first(0, 100), file, "the events give");
    checkSamples(FIRST, file, new Pay(6));
    assertEquals(first, Files.readString(file));

    checkSamples(WALLET, file, new Pay(5));
    assertEquals(Files.readString(Path.of("src/test/samples/wallet.txt")), Files.readString(file));
  }

  private static void checkSamples(MachineType<?, ?> type, Path file, Pay payment) {
    MachineTestKit.of(type)
        .checkSamples(
            file,
            kit -> {
              kit.ask(type, "anna", payment);
              kit.ask(type, "anna", new Balance());
            });
  }

  private static void assertFound(MachineType<?, ?> type, Path file, String expected) {
    String failure =
        assertThrows(AssertionError.class, () -> checkSamples(type, file, new Pay(5))).getMessage();
    assertTrue(failure.contains(expected), failure);
  }

  @Test
  @Tag("long")
  void
      balances_survive_deploying_undeclared_schema_changes_then_the_declared_change_and_then_a_rollback() {
    try (TidemarkTestKit node = TidemarkTestKit.singleNode().start()) {
      MachineSet<?, ?> all = Machines.get(node.node(1)).init(FIRST);
      pay(all, "busy", 100, 60);
      pay(all, "quiet", 6_000, 1);
      pay(all, "emptied", 0, 1);

      all = deploy(node, UNDECLARED);
      assertRejected(all, "busy", "renameClass");
      assertRejected(all, "quiet", "renameClass");

      all = deploy(node, first(50, 1));
      assertEquals(List.of(6_000L, 6_000L), balances(all, "busy", "quiet"));
      assertRejected(all, "emptied", "changeEmptyState");

      all = deploy(node, WALLET);
      pay(all, "busy", 100, 60);
      pay(all, "new", 1, 1);
      pay(all, "quiet", -5_950, 1);
      assertEquals(
          List.of(12_000L, 50L, 51L, 50L), balances(all, "busy", "quiet", "new", "unused"));

      all = deploy(node, FIRST);
      assertEquals(
          List.of(12_000L, 50L, 51L, 0L), balances(all, "busy", "quiet", "new", "emptied"));
    }
  }

  private static MachineSet<?, ?> deploy(TidemarkTestKit node, MachineType<?, ?> type) {
    await(node.client().admin().compact(type.topic()));
    node.kill(1);
    node.restart(1);
    return Machines.get(node.node(1)).init(type);
  }

  private static void pay(MachineSet<?, ?> all, String id, int amount, int times) {
    Stream.generate(() -> all.refFor(id).ask(new Pay(amount)))
        .limit(times)
        .toList()
        .forEach(InProcessNodes::await);
  }

  private static List<Long> balances(MachineSet<?, ?> all, String... ids) {
    return Stream.of(ids).map(it -> await(all.refFor(it).ask(new Balance()))).toList();
  }

  private static void assertRejected(MachineSet<?, ?> all, String id, String remedy) {
    for (CompletionStage<?> call :
        List.of(all.refFor(id).ask(new Pay(1)), all.refFor(id).ask(new Balance()))) {
      String outcome = await(call.handle((reply, failure) -> reply + " " + failure));
      assertTrue(outcome.contains(remedy), outcome);
    }
  }
}
