package io.tidemark.machines.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.machines.internal.core.model.MachineView.Work;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.state.Leaders;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The rule E15. A counter fails to add a negative number, and to take the result 13. */
class MachineInspectorTest {
  record Add(int n) implements Command<Integer, Integer> {}

  record Later(String key, int n, int seconds) implements Command<Integer, Integer> {}

  record Send(String type, String to, int n) implements Command<Integer, Integer> {}

  record Added(int n) {}

  private static final MachineType<Added, Integer> COUNTER = counter("counter");
  private static final MachineType<Added, Integer> ABSENT = counter("absent");

  private final Leaders leaders = new Leaders();
  private final Leaders.Partition leader = leaders.start(COUNTER, 1);

  private static MachineType<Added, Integer> counter(String name) {
    return MachineType.<Added, Integer>of(name, 0)
        .onCommand(Add.class, (s, it, e) -> e.persist(checked(it.n())).thenReply(now -> now))
        .onFailure(Add.class, (state, sent, failure, e) -> e.none())
        .onResult(Add.class, (s, sent, sum, e) -> sum == 13 ? e.persist(checked(-1)) : e.none())
        .onCommand(
            Later.class,
            (s, it, e) ->
                e.none()
                    .startTimer(it.key(), new Add(it.n()), Duration.ofSeconds(it.seconds()))
                    .thenReply(now -> now))
        .onCommand(
            Send.class,
            (s, it, e) ->
                e.none()
                    .send(it.type().equals(name) ? COUNTER : ABSENT, it.to(), new Add(it.n()))
                    .thenReply(now -> now))
        .onEvent(Added.class, (s, it) -> s + it.n())
        .withMaxInMemory(2);
  }

  private static Added checked(int n) {
    if (n < 0) {
      throw new IllegalStateException("negative", new ArithmeticException());
    }
    return new Added(n);
  }

  private MachineView view(String id, String from) {
    leaders.advanceMillis(200);
    return MachineView.decode(
        leader
            .read(
                MachineView.request(
                    id,
                    from.isEmpty() ? MachineView.Cursor.NEWEST : MachineView.Cursor.parse(from)))
            .value());
  }

  private List<Work> workOf(String id) {
    return view(id, "").work();
  }

  @Test
  void
      the_timeline_of_a_passivated_state_machine_includes_events_before_its_snapshot_until_compaction() {
    IntStream.range(0, 130).forEach(it -> leader.command("a", new Add(1)));
    List.of("b", "c", "d").forEach(it -> leader.command(it, new Add(1)));

    assertEquals("130", view("a", "").state());
    assertEquals(LongStream.range(0, 130).mapToObj(it -> 130 - it).toList(), numbersOf("a"));
    assertEquals(List.of(), view("b", view("a", "").timeline().older()).timeline().entries());
    leader.compact();
    assertThat(numbersOf("a").size()).isLessThan(130);
  }

  private List<Long> numbersOf(String id) {
    return timelineOf(id).stream().map(it -> Long.valueOf(it.action())).toList();
  }

  private List<MachineView.Entry> timelineOf(String id) {
    List<MachineView.Entry> entries = new ArrayList<>();
    String from = "";
    do {
      MachineView.Timeline page = view(id, from).timeline();
      entries.addAll(page.entries());
      from = page.older();
    } while (!from.isEmpty());
    return entries;
  }

  @Test
  void
      the_timeline_interleaves_timers_and_messages_with_events_and_excludes_other_state_machines() {
    leader.command("a", new Later("soon", 5, 1));
    leader.command("ab", new Later("other", 1, 1));
    leaders.advanceMillis(2_000);
    leader.command("a", new Send("counter", "b", 7));
    leader.command("a", new Later("bad", -1, 0));
    leaders.advanceMillis(200);
    leader.call(new MachineCall(MachineOperation.DISCARD_TIMER, "a", "bad", Payload.NONE));
    leaders.advanceMillis(200);
    leader.restart();

    assertThat(timelineOf("a"))
        .map(it -> it.kind() + " " + it.action() + " " + it.otherId() + it.value())
        .containsExactly(
            "timer 'bad' discarded by an operator {\"n\":-1}",
            "timer 'bad' started {\"n\":-1}",
            "message sent to b{\"n\":7}",
            "event 1 {\"n\":5}",
            "timer 'soon' fired {\"n\":5}",
            "timer 'soon' started {\"n\":5}");
  }

  @Test
  void pages_of_a_long_timeline_neither_repeat_nor_omit_an_entry() {
    for (int i = 0; i < 700; i++) {
      leader.command("a", i % 7 == 0 ? new Add(1) : new Later("t" + i, 1, 3_600));
    }

    assertThat(view("a", "").timeline().entries()).hasSize(200);
    assertThat(timelineOf("a")).hasSize(700).doesNotHaveDuplicates();
  }

  @Test
  void the_timeline_in_a_busy_partition_skips_parts_of_the_log_and_reports_the_gaps() {
    leader.command("a", new Add(1));
    for (int i = 0; i < 2_500; i++) {
      leader.command("b", new Later("k".repeat(1_000), 1, 3_600));
      leaders.advanceMillis(0);
    }
    leader.command("a", new Later("late", 1, 3_600));

    MachineView.Timeline timeline = view("a", "").timeline();
    assertTrue(timeline.hasGaps());
    assertThat(timeline.entries())
        .map(MachineView.Entry::action)
        .containsExactly("'late' started", "1");
  }

  @Test
  void
      inspection_shows_only_the_timers_and_messages_of_the_given_state_machine_even_if_id_hashes_collide() {
    for (String id : List.of("costarring", "liquid", "Aa", "BB")) {
      leader.command(id, new Later(id, 1, 60));
      leader.command(id, new Send("absent", id, 1));
    }
    leaders.advanceMillis(6_000);

    for (String id : List.of("liquid", "BB")) {
      List<Work> work = workOf(id);
      assertEquals(
          List.of("timer '" + id + "'", "message to"), work.stream().map(Work::name).toList());
      assertEquals(60_001, work.get(0).progress().dueMs() - work.get(0).progress().sinceMs());
      assertThat(work.get(1).progress().reason()).contains("no node has started");
    }
  }

  @Test
  void inspection_shows_the_sender_the_stack_trace_and_the_discard_key_of_a_parked_message() {
    leader.command("a", new Send("counter", "b", -1));
    leader.command("a", new Send("counter", "b", 13));

    Work parked = workOf("b").get(0);
    assertEquals("a", parked.otherId());
    assertEquals("{\"n\":-1}", parked.value());
    assertThat(parked.progress().trace()).contains("MachineInspectorTest.checked");
    assertThat(parked.progress().trace()).contains("Caused by: java.lang.ArithmeticException");
    assertEquals("it waits behind a parked message", workOf("b").get(1).progress().reason());

    leader.call(new MachineCall(MachineOperation.DISCARD_TIMER, "b", parked.key(), Payload.NONE));
    assertEquals(List.of(), workOf("b"));
    assertEquals("{\"n\":13} -> 13", workOf("a").get(0).value());
  }

  @Test
  void a_parked_timer_is_listed_first_and_gets_a_stack_trace_even_when_the_work_lists_overflow() {
    IntStream.range(0, 1_000).forEach(it -> leader.command("b", new Later("t" + it, -1, 0)));
    IntStream.range(0, 150).forEach(it -> leader.command("a", new Later("t" + it, 1, 60)));
    leader.command("a", new Later("bad", -1, 0));

    assertTrue(view("a", "").hasMoreWork());
    leader.call(new MachineCall(MachineOperation.RETRY_TIMER, "a", "bad", Payload.NONE));
    assertFalse(workOf("a").get(0).progress().trace().isEmpty());
  }

  @Test
  void inspection_shows_the_events_of_a_state_machine_that_the_running_release_cannot_load() {
    leader.command("a", new Add(1));
    leaders.advanceMillis(0);
    leader.update(MachineType.<Added, Integer>of("counter", 0));

    assertThat(view("a", "").problem()).contains("cannot serve");
    assertEquals("{\"n\":1}", view("a", "").timeline().entries().get(0).value());
  }

  @Test
  void a_third_concurrent_inspection_is_told_to_retry() {
    leader.command("a", new Add(1));
    leaders.advanceMillis(200);
    List<ByteBuffer> firstTwo = new ArrayList<>();
    List<ByteBuffer> third = new ArrayList<>();

    leader.startRead(MachineView.request("a", MachineView.Cursor.NEWEST), firstTwo::add);
    leader.startRead(MachineView.request("a", MachineView.Cursor.NEWEST), firstTwo::add);
    leader.startRead(MachineView.request("a", MachineView.Cursor.NEWEST), third::add);

    assertEquals(List.of(), firstTwo);
    assertEquals(Collections.singletonList(null), third, "null makes the client ask again");
    leaders.advanceMillis(50);
    assertEquals(
        List.of("1", "1"),
        firstTwo.stream()
            .map(it -> MachineView.decode(MachineReply.decode(it).value()).state())
            .toList());
    assertEquals("1", view("a", "").state());
  }
}
