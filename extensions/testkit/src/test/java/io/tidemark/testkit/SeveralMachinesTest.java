package io.tidemark.testkit;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.machines.Command;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.RetryPolicy;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class SeveralMachinesTest {
  record Add(int cents) implements Command<Integer, Integer> {}

  record Move(String to, int cents) implements Command<Integer, Integer> {}

  record Later(long ms, int cents) implements Command<Integer, Integer> {}

  record Borrow() implements Command<Integer, Integer> {}

  record Report(int length) implements Command<Integer, Integer> {}

  record Note(String text) implements Command<String, Integer> {}

  record Loan(String account) implements ExternalCall<Integer> {}

  record Added(int cents) {}

  static final MachineType<Note, String> DIARY =
      MachineType.<Note, String>of("diary", "")
          .onCommand(
              Note.class,
              (s, it, e) -> e.persist(it).thenReply(n -> e.version() / it.text.length()))
          .onEvent(Note.class, (s, it) -> s + it.text)
          .withVersion(2);

  static final MachineType<Added, Integer> ACCOUNT =
      MachineType.<Added, Integer>of("account", 0)
          .onCommand(Add.class, (s, it, e) -> e.persist(new Added(it.cents)).thenReply(n -> n))
          .onCommand(
              Move.class,
              (s, it, e) ->
                  e.persist(new Added(-it.cents))
                      .send(SeveralMachinesTest.ACCOUNT, it.to, new Add(it.cents))
                      .thenReply(n -> n))
          .onCommand(
              Later.class,
              (s, it, e) ->
                  e.persist(new Added(it.cents))
                      .startTimer("again", it, Duration.ofMillis(it.ms))
                      .thenReply(n -> n))
          .onCommand(
              Borrow.class, (s, it, e) -> e.none().call(new Loan(e.machineId())).thenReply(n -> n))
          .onCommand(
              Report.class,
              (s, it, e) ->
                  e.persist(new Added(1))
                      .send(DIARY, "all", new Note("x".repeat(it.length)))
                      .thenReply(n -> n))
          .onResult(Add.class, (s, sent, sum, e) -> e.none())
          .onResult(Loan.class, (s, sent, cents, e) -> e.persist(new Added(cents)))
          .onEvent(Added.class, (s, it) -> s + it.cents)
          .withList("overdrawn", it -> it < 0);

  private final MachineTestKit kit = MachineTestKit.of(ACCOUNT, DIARY);
  private int attempts;

  private static String failureOf(Executable test, String expected) {
    String message = assertThrows(AssertionError.class, test).getMessage();
    assertTrue(message.contains(expected), message);
    return message;
  }

  @Test
  void settle_delivers_messages_in_almost_no_virtual_time_and_checks_the_rules() {
    Instant start = kit.now();
    assertEquals(-5, kit.ask(ACCOUNT, "ada", new Move("ben", 5)));

    assertTrue(kit.settle());

    assertEquals(Map.of("ada", -5, "ben", 5), kit.states(ACCOUNT));
    assertEquals(List.of("ada"), kit.list(ACCOUNT, "overdrawn"));
    assertThat(kit.now()).isBefore(start.plusMillis(10));
    kit.withRule("no debts", it -> it.list(ACCOUNT, "overdrawn").isEmpty());
    failureOf(kit::settle, "account 'ada': -5");
  }

  @Test
  void a_handler_sees_the_version_of_its_own_machine_type() {
    assertEquals(2, kit.ask(DIARY, "all", new Note("x")));
  }

  @Test
  void advancing_virtual_time_fires_a_repeating_timer_exactly_when_it_is_due() {
    kit.ask(ACCOUNT, "ada", new Later(Duration.ofDays(1).toMillis(), 1));

    kit.advance(Duration.ofDays(1));
    assertEquals(2, kit.state(ACCOUNT, "ada"));
    kit.advance(Duration.ofDays(30).minusSeconds(1));
    assertEquals(32, kit.ask(ACCOUNT, "ada", new Add(1)));
  }

  @Test
  void a_failing_external_call_is_retried_only_when_virtual_time_advances() {
    kit.withExternalCalls(
        ExternalCalls.on(
            Loan.class,
            it -> ++attempts < 4 ? failedFuture(new IOException("down")) : completedFuture(7)));
    kit.tell(ACCOUNT, "ada", new Borrow());

    assertFalse(kit.settle());
    assertEquals(1, attempts);
    kit.advance(Duration.ofSeconds(20));
    assertEquals(7, kit.state(ACCOUNT, "ada"));
  }

  @Test
  void settle_completes_more_external_calls_than_their_concurrency_limit() {
    CompletableFuture<Integer> response = new CompletableFuture<>();
    kit.withExternalCalls(
        ExternalCalls.on(Loan.class, RetryPolicy.defaults().withConcurrency(2), it -> response));
    IntStream.range(0, 10).forEach(it -> kit.tell(ACCOUNT, "a" + it, new Borrow()));
    assertFalse(kit.settle());

    response.complete(7);

    assertTrue(kit.settle());
    assertEquals(10, kit.states(ACCOUNT).size());
  }

  @Test
  @Tag("long")
  void stubs_can_be_replaced_after_a_long_outage() {
    kit.withExternalCalls(
        ExternalCalls.on(
            Loan.class,
            RetryPolicy.defaults().withConcurrency(2),
            it -> new CompletableFuture<>()));
    IntStream.range(0, 5).forEach(it -> kit.tell(ACCOUNT, "a" + it, new Borrow()));
    kit.advance(Duration.ofDays(30));

    kit.withExternalCalls(ExternalCalls.on(Loan.class, it -> completedFuture(7)))
        .advance(Duration.ofMinutes(2));

    assertEquals(5, kit.states(ACCOUNT).size());
  }

  @Test
  void a_message_that_is_too_large_fails_its_command_and_changes_nothing() {
    failureOf(() -> kit.ask(ACCOUNT, "ada", new Report(1 << 20)), "Note");

    assertTrue(kit.settle());
    assertEquals(Map.of(), kit.states(ACCOUNT));
  }

  @Test
  void an_exception_in_the_receiver_of_a_message_fails_settle() {
    kit.tell(ACCOUNT, "ada", new Report(0));

    failureOf(kit::settle, "ArithmeticException");
    failureOf(kit::settle, "");
  }

  @Test
  void settle_fails_with_the_name_of_a_missing_machine_type_or_call_stub() {
    MachineTestKit alone = MachineTestKit.of(ACCOUNT);
    alone.tell(ACCOUNT, "ada", new Report(1));
    kit.tell(ACCOUNT, "ada", new Borrow());

    failureOf(alone::settle, "no type 'diary'");
    failureOf(kit::settle, "stub for Loan");
  }

  @Test
  @Tag("long")
  void each_message_and_call_result_is_applied_once_under_faults_and_with_a_periodic_timer() {
    kit.withExternalCalls(ExternalCalls.on(Loan.class, it -> completedFuture(7)))
        .withRule("sum", it -> it.states(ACCOUNT).values().stream().mapToInt(n -> n).sum() == 70)
        .withRule("notes", it -> it.state(DIARY, "all").length() == 10)
        .withSeeds(Integer.getInteger("tidemark.kit.runs", 10))
        .simulate(
            (run, random) -> {
              run.ask(ACCOUNT, "a0", new Add(-10));
              if (random.nextInt(5) == 0) {
                run.tell(ACCOUNT, "clock", new Later(10L << random.nextInt(20), 0));
              }
              for (int i = 0; i < 10; i++) {
                run.tell(ACCOUNT, "a" + i, new Borrow());
                run.tell(ACCOUNT, "a" + i, new Report(1));
                run.ask(ACCOUNT, "a" + i, new Move("a" + random.nextInt(10), random.nextInt(9)));
              }
            });
  }

  @Test
  @Tag("long")
  void a_non_idempotent_stub_is_detected_and_the_failure_is_reproducible_from_its_seed() {
    kit.withExternalCalls(ExternalCalls.on(Loan.class, it -> completedFuture(++attempts)))
        .withRule("once", it -> attempts == 1);
    Executable test =
        () ->
            kit.simulate(
                (run, random) -> {
                  attempts = 0;
                  run.tell(ACCOUNT, "ada", new Borrow());
                  run.tell(ACCOUNT, "ada", new Report(1));
                  run.tell(ACCOUNT, "ada", new Move("ben", 1));
                });

    String message = failureOf(test, "'once' is false");

    System.setProperty(MachineTestKit.SEED, message.replaceAll("(?s).*, seed (\\d+).*", "$1"));
    try {
      assertEquals(message, failureOf(test, "the stub gets Loan"));
    } finally {
      System.clearProperty(MachineTestKit.SEED);
    }
  }

  @Test
  @Tag("long")
  void
      the_simulation_finds_an_interleaving_in_which_an_indirect_message_overtakes_a_direct_message() {
    record Fork() implements Command<Integer, Integer> {}
    var type =
        ACCOUNT
            .onCommand(
                Fork.class,
                (s, it, e) ->
                    e.none()
                        .send(ACCOUNT, "c", new Add(2))
                        .send(ACCOUNT, "b", new Move("c", -1))
                        .thenReply(n -> n))
            .withList("fails at -1", it -> 1 / (it + 1) > 0);

    failureOf(
        () ->
            MachineTestKit.of(type)
                .withSeeds(1_000)
                .simulate((run, random) -> run.tell(type, "a", new Fork())),
        "fails at -1");
  }

  @Test
  @Tag("long")
  void rules_are_checked_after_a_long_timer_chain_ends_and_a_failure_mentions_remaining_timers() {
    record Save() implements Command<Integer, Integer> {}
    var type =
        ACCOUNT.onCommand(
            Save.class,
            (s, it, e) ->
                s == 120
                    ? e.reply(s)
                    : e.persist(new Added(1))
                        .startTimer("next", it, Duration.ofDays(30))
                        .thenReply(n -> n));

    MachineTestKit.of(type)
        .withSeeds(1)
        .withRule("saved", it -> it.state(type, "ada") == 120)
        .simulate((run, random) -> run.tell(type, "ada", new Save()));
    kit.withRule("never", it -> false);
    failureOf(
        () -> kit.simulate((run, random) -> run.tell(ACCOUNT, "ada", new Later(60_000, 0))),
        "timers remain");
  }

  @Test
  void a_list_predicate_that_depends_on_external_state_is_reported_as_not_deterministic() {
    var type = ACCOUNT.withList("rich", it -> it > attempts);
    MachineTestKit own = MachineTestKit.of(type);
    own.ask(type, "ada", new Add(1));
    attempts = 5;

    failureOf(() -> own.list(type, "rich"), "'rich' is not deterministic");
  }

  @Test
  void an_external_call_that_never_completes_fails_the_simulation() {
    kit.withExternalCalls(ExternalCalls.on(Loan.class, it -> new CompletableFuture<>()));

    failureOf(
        () -> kit.simulate((run, random) -> run.tell(ACCOUNT, "ada", new Borrow())),
        "never completes");
  }

  @Test
  void a_type_with_messages_and_external_calls_can_be_simulated_without_receivers_or_stubs() {
    List<Command<Integer, ?>> all = List.of(new Move("ben", 1), new Borrow(), new Report(1));

    MachineTestKit.simulate(
        ACCOUNT, it -> all.get(it.nextInt(3)), (before, after) -> Math.abs(after - before) < 2, 5);
  }
}
