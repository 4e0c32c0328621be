package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class SeveralMachinesTest {
  record Add(int cents) implements Command<Integer, Integer> {}

  record Later(long ms, int cents) implements Command<Integer, Integer> {}

  /** Adds the amount through a timer without a delay. */
  record AddSoon(int cents) implements Command<Integer, Integer> {}

  record Note(String text) implements Command<String, Integer> {}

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
              AddSoon.class,
              (s, it, e) ->
                  e.none()
                      .startTimer("soon " + e.revision(), new Add(it.cents), Duration.ZERO)
                      .thenReply(n -> n))
          .onCommand(
              Later.class,
              (s, it, e) ->
                  e.persist(new Added(it.cents))
                      .startTimer("again", it, Duration.ofMillis(it.ms))
                      .thenReply(n -> n))
          .onEvent(Added.class, (s, it) -> s + it.cents)
          .withList("overdrawn", it -> it < 0);

  private final MachineTestKit kit = MachineTestKit.of(ACCOUNT, DIARY);
  private int threshold;

  private static String failureOf(Executable test, String expected) {
    String message = assertThrows(AssertionError.class, test).getMessage();
    assertTrue(message.contains(expected), message);
    return message;
  }

  @Test
  void
      settle_runs_pending_commands_and_due_timers_in_almost_no_virtual_time_and_checks_the_rules() {
    Instant start = kit.now();
    kit.tell(ACCOUNT, "ada", new Add(-5));
    kit.tell(ACCOUNT, "ben", new AddSoon(5));

    kit.settle();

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
  void an_exception_in_the_handler_of_a_told_command_fails_settle() {
    kit.tell(DIARY, "all", new Note(""));

    failureOf(kit::settle, "ArithmeticException");
    failureOf(kit::settle, "");
  }

  @Test
  void a_command_to_a_type_that_the_kit_does_not_run_is_rejected() {
    MachineTestKit alone = MachineTestKit.of(ACCOUNT);

    assertThatThrownBy(() -> alone.tell(DIARY, "all", new Note("x")))
        .hasMessageContaining("no type 'diary'");
  }

  @Test
  @Tag("long")
  void each_command_and_timer_is_applied_once_under_faults_and_with_a_periodic_timer() {
    kit.withRule("sum", it -> it.states(ACCOUNT).values().stream().mapToInt(n -> n).sum() == 70)
        .withRule("notes", it -> it.state(DIARY, "all").length() == 10)
        .withSeeds(Integer.getInteger("tidemark.kit.runs", 10))
        .simulate(
            (run, random) -> {
              if (random.nextInt(5) == 0) {
                run.tell(ACCOUNT, "clock", new Later(10L << random.nextInt(20), 0));
              }
              for (int i = 0; i < 10; i++) {
                run.tell(ACCOUNT, "a" + i, new AddSoon(6));
                run.tell(DIARY, "all", new Note("x"));
                run.ask(ACCOUNT, "a" + random.nextInt(10), new Add(1));
              }
            });
  }

  @Test
  @Tag("long")
  void the_simulation_finds_a_command_that_overtakes_a_timer_and_reproduces_it_from_the_seed() {
    var type = ACCOUNT.withList("fails at -1", it -> 1 / (it + 1) > 0);
    Executable test =
        () ->
            MachineTestKit.of(type)
                .withSeeds(1_000)
                .simulate(
                    (run, random) -> {
                      run.ask(type, "ada", new AddSoon(2));
                      run.tell(type, "ada", new Add(-1));
                    });

    String message = failureOf(test, "fails at -1");

    System.setProperty(MachineTestKit.SEED, message.replaceAll("(?s).*, seed (\\d+).*", "$1"));
    try {
      assertEquals(message, failureOf(test, "runs AddSoon"));
    } finally {
      System.clearProperty(MachineTestKit.SEED);
    }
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
    var type = ACCOUNT.withList("rich", it -> it > threshold);
    MachineTestKit own = MachineTestKit.of(type);
    own.ask(type, "ada", new Add(1));
    threshold = 5;

    failureOf(() -> own.list(type, "rich"), "'rich' is not deterministic");
  }
}
