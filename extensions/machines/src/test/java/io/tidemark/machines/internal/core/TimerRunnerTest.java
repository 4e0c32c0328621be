package io.tidemark.machines.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.state.Leaders;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Runs timers through the whole runtime of a partition's leader. */
class TimerRunnerTest {
  record Schedule(int seconds) implements Command<Integer, Integer> {}

  record Ring() implements Command<Integer, Integer> {}

  record Forget(boolean isEvent) implements Command<Integer, Integer> {}

  record Rang() {}

  private static final String KEY = "alarm";

  /** A release that does not know the command of the timers. */
  private static final MachineType<Rang, Integer> OLDER =
      MachineType.<Rang, Integer>of("clock", 0).onEvent(Rang.class, (rings, event) -> rings + 1);

  private static final MachineType<Rang, Integer> CLOCK =
      OLDER
          .onCommand(Schedule.class, TimerRunnerTest::schedule)
          .onCommand(Forget.class, TimerRunnerTest::forget)
          .onCommand(
              Ring.class,
              (rings, command, effects) -> effects.persist(new Rang()).thenReply(after -> after));

  private final Leaders leaders = new Leaders();
  private final Leaders.Partition leader = leaders.start(CLOCK, 1);

  private static Effect<Rang, Integer, Integer> schedule(
      int rings, Schedule command, Effects<Rang, Integer> effects) {
    return effects
        .none()
        .startTimer(KEY, new Ring(), Duration.ofSeconds(command.seconds()))
        .thenReply(after -> after);
  }

  private static Effect<Rang, Integer, Integer> forget(
      int rings, Forget command, Effects<Rang, Integer> effects) {
    if (command.isEvent()) {
      effects.persist(new Rang());
    } else {
      effects.none().startTimer(KEY, new Ring(), Duration.ZERO);
    }
    return effects.reply(rings);
  }

  private boolean discard(String id) {
    MachineReply reply =
        leader.call(new MachineCall(MachineOperation.DISCARD_TIMER, id, KEY, Payload.NONE));
    return Boolean.parseBoolean(reply.value().type());
  }

  /** Starts a timer for each ID, and lets it fail on a release that cannot read its command. */
  private void parkTimersOf(String... ids) {
    List.of(ids).forEach(id -> leader.command(id, new Schedule(1)));
    leaders.advanceMillis(0);
    leader.update(OLDER);
    leaders.advanceMillis(2_000);
  }

  @Test
  void an_older_release_parks_an_unknown_timer_and_an_upgrade_runs_it_unless_it_was_discarded() {
    parkTimersOf("kept", "discarded");
    assertEquals(2, leader.status().parked());
    assertEquals("Ring", leader.status().oldestParked().get(0).command());

    assertTrue(discard("discarded"));
    leaders.advanceMillis(0);
    leader.compact();
    leader.update(CLOCK);
    leaders.advanceMillis(2_000);

    assertEquals(1, leader.state("kept"));
    assertEquals(0, leader.state("discarded"));
    assertEquals(0, leader.status().timers());
  }

  @Test
  void an_inspected_state_machine_shows_its_parked_timer_even_if_the_list_of_the_leader_is_full() {
    parkTimersOf(IntStream.range(0, 1_200).mapToObj(it -> "m" + it).toArray(String[]::new));

    MachineView first = MachineView.decode(leader.read(MachineView.request("m1150")).value());
    leaders.advanceMillis(10_000);
    MachineView later = MachineView.decode(leader.read(MachineView.request("m1150")).value());

    assertThat(first.parked()).isEmpty();
    assertTrue(first.mayHaveMoreParked());
    assertThat(later.parked()).map(ParkedWorkEntry::key).containsExactly(KEY);
  }

  @Test
  void a_leader_that_cannot_read_a_timer_offers_its_leadership_to_a_replica_that_can() {
    leaders.replicas = List.of(1, 2);
    parkTimersOf("a");
    assertTrue(leader.isFitToLead());

    leaders.hasMoreCapablePeer = true;
    leaders.advanceMillis(20_000);

    assertFalse(leader.isFitToLead());
  }

  @Test
  void timers_wait_until_a_restore_is_finished_and_cannot_be_discarded_before_they_have_failed() {
    leader.command("a", new Schedule(0));
    leaders.setSideEffectsPaused(true);
    leaders.advanceMillis(100);
    leader.elect();
    leaders.advanceMillis(5_000);

    assertEquals(0, leader.state("a"));
    assertFalse(discard("a"));

    leaders.setSideEffectsPaused(false);
    leaders.advanceMillis(100);
    assertEquals(1, leader.state("a"));
  }

  @Test
  void
      timers_that_create_state_machines_are_parked_while_memory_is_full_and_run_with_more_memory() {
    for (int i = 0; i < 2_500; i++) {
      leader.command(i + "y".repeat(200), new Schedule(10));
      leaders.advanceMillis(0);
    }
    leaders.memory = new MemoryBudget(256 << 10);
    leader.update(CLOCK.withList("all", rings -> true));
    leaders.advanceMillis(12_000);
    assertThat(leader.status().machines()).isBetween(1_000L, 1_500L);
    assertThat(leader.status().oldestParked().get(0).reason()).contains("no memory");

    leaders.memory = MemoryBudget.unlimited();
    leader.restart();
    leaders.advanceMillis(20_000);

    assertEquals(2_500, leader.status().machines());
  }

  @Test
  void dropping_an_effect_builder_fails_the_command_and_names_the_lost_event_or_timer() {
    MachineReply lostTimer = leader.command("a", new Forget(/* isEvent= */ false));
    MachineReply lostEvent = leader.command("a", new Forget(/* isEvent= */ true));
    leaders.advanceMillis(100);

    assertEquals(ErrorCode.HANDLER_FAILED, lostTimer.error());
    assertThat(lostTimer.reason()).contains("would lose the timer 'alarm'");
    assertThat(lostEvent.reason()).contains("would lose the event Rang");
    assertEquals(0, leader.state("a"));
  }
}
