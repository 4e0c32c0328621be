package io.tidemark.machines.internal.core.timers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.jvm.Seeds;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TimerSchedulerTest {
  private static final long SHORT_DELAY_MS = 5;
  private static final int MACHINE_WITHOUT_TIMER = -1;

  private final TimerLeader leader = new TimerLeader();

  private static TimerRecord timerAfter(int machine, long delayMs) {
    return timer(machine, delayMs, /* atMs= */ -1, /* bytes= */ 0);
  }

  private static TimerRecord timerAt(int machine, long atMs, int bytes) {
    return timer(machine, /* delayMs= */ -1, atMs, bytes);
  }

  private static TimerRecord timer(int machine, long delayMs, long atMs, int bytes) {
    Payload command = new Payload("Ring", ByteBuffer.allocate(bytes));
    return new TimerRecord("m" + machine, new MachineLogic.Timer("t", command, delayMs, atMs), 0);
  }

  private void start(int count, int bytes) {
    IntStream.range(0, count).forEach(i -> leader.change(timerAt(i, /* atMs= */ 10, bytes)));
    leader.commit();
  }

  private void breakHandler() {
    leader.handler =
        it -> {
          throw new MachineFailure(ErrorCode.HANDLER_FAILED, "a bug");
        };
  }

  @Test
  void randomly_started_replaced_and_cancelled_timers_fire_once_in_order_and_never_early() {
    long seed = Seeds.fromProperty("tidemark.timers.seed");
    System.out.println("-Dtidemark.timers.seed=" + seed);
    Random random = new Random(seed);
    Map<String, Long> expected = new LinkedHashMap<>();
    leader.handler =
        it -> {
          var first = Collections.min(expected.entrySet(), Map.Entry.comparingByValue());
          assertEquals(first, Map.entry(it.machineId(), it.timer().atMs()));
          assertThat(expected.remove(it.machineId())).isLessThanOrEqualTo(leader.clockMs);
        };
    for (int i = 0; i < 8_000; i++) {
      long atMs = leader.clockMs + 1 + random.nextInt(300);
      TimerRecord timer = timerAt(random.nextInt(1_000), atMs, random.nextInt(200));
      switch (random.nextInt(20)) {
        case 0 -> leader.commit();
        case 1 -> leader.handleWaiting();
        case 2 -> {
          leader.commit();
          leader.tick(random.nextInt(10));
        }
        case 3, 4 -> {
          leader.change(timer.tombstone());
          expected.remove(timer.machineId());
        }
        default -> {
          leader.change(timer);
          expected.remove(timer.machineId());
          expected.put(timer.machineId(), atMs);
        }
      }
    }
    leader.advanceMillis(1_000);
    assertEquals(Map.of(), expected);
  }

  @Test
  void
      large_timer_commands_are_not_kept_in_memory_and_at_most_four_are_read_from_the_log_at_a_time() {
    start(200, 100_000);
    assertEquals(200 * 50, leader.memory.usedBytes(MemoryCategory.TIMERS));
    leader.tick(10);
    assertEquals(4, leader.mailbox.size());
    leader.advanceMillis(0);
    assertEquals(200, leader.fired.size());
    assertThat(leader.memory.usedBytes(MemoryCategory.TIMERS)).isLessThan(1_024);
  }

  @Test
  void
      timers_with_short_delays_fire_from_a_bounded_cache_and_stay_in_order_with_timers_read_from_the_log() {
    IntStream.range(0, 100).forEach(i -> leader.change(timerAfter(i, SHORT_DELAY_MS)));
    leader.change(timerAfter(0, SHORT_DELAY_MS).tombstone());
    leader.commit();

    leader.tick(10);
    assertEquals("m1", leader.fired.get(0));
    assertThat(leader.mailbox.size()).isGreaterThan(50);

    leader.advanceMillis(0);
    assertEquals(IntStream.range(1, 100).mapToObj(i -> "m" + i).toList(), leader.fired);
    assertEquals(0, leader.timers.shortTimerCache.bytes());
  }

  @Test
  void full_memory_rejects_additional_timers_but_allows_replacing_and_cancelling_timers() {
    MachineFailure rejection = assertThrows(MachineFailure.class, () -> start(20_000, 0));
    assertEquals(ErrorCode.MEMORY_FULL, rejection.error);
    leader.commit();
    assertThat(leader.memory.usedBytes(MemoryCategory.TIMERS))
        .isLessThan(leader.memory.limit(MemoryCategory.TIMERS));
    assertThrows(
        MachineFailure.class,
        () -> leader.change(timerAfter(MACHINE_WITHOUT_TIMER, SHORT_DELAY_MS)));

    leader.change(timerAfter(0, SHORT_DELAY_MS));
    leader.change(timerAfter(1, SHORT_DELAY_MS).tombstone());
    leader.advanceMillis(10);
    assertEquals(0, leader.timers.size());
    leader.change(timerAfter(MACHINE_WITHOUT_TIMER, SHORT_DELAY_MS));
  }

  @Test
  void slow_timer_handlers_yield_to_waiting_requests_within_20_ms() {
    start(500, 0);
    leader.handler = it -> leader.clockMs += 5;
    leader.tick(10);
    while (!leader.mailbox.isEmpty()) {
      long before = leader.clockMs;
      leader.handleWaiting();
      assertThat(leader.clockMs - before).isLessThanOrEqualTo(20);
    }
    assertEquals(500, leader.fired.size());
  }

  @Test
  void timers_stop_firing_while_64_kib_of_records_are_uncommitted() {
    start(2_000, 0);
    for (int i = 0; i < 100; i++) {
      leader.tick(1);
      leader.handleWaiting();
    }
    assertEquals(64, leader.uncommittedBytes >> 10);
    leader.advanceMillis(0);
    assertEquals(2_000, leader.fired.size());
  }

  @Test
  void all_parked_timers_are_counted_at_most_1000_are_listed_and_the_next_leader_fires_all() {
    start(1_500, 0);
    breakHandler();
    leader.advanceMillis(10);
    assertEquals(1_500, leader.timers.parkedCount());
    assertEquals(1_000, ParkedWorkEntry.decode(leader.due.parked.encode()).size());

    leader.handler = it -> {};
    leader.due.close();
    leader.lead();
    leader.advanceMillis(0);
    assertEquals(1_500, leader.fired.size());
    assertEquals(0, leader.timers.parkedCount());
  }

  @Test
  void a_new_leader_does_not_fire_a_parked_timer_early_if_the_clock_has_gone_back() {
    start(1, 0);
    breakHandler();
    leader.advanceMillis(10);
    leader.handler = it -> {};
    leader.due.close();
    leader.lead();
    leader.advanceMillis(-5);
    assertEquals(List.of(), leader.fired);
    leader.advanceMillis(5);
    assertEquals(List.of("m0"), leader.fired);
  }

  @Test
  void an_unreadable_timer_is_parked_and_the_others_fire() {
    start(2, 0);
    leader.unreadable = 0;
    leader.advanceMillis(10);
    leader.advanceMillis(2_000);
    assertEquals(1, leader.timers.parkedCount());
    leader.unreadable = -1;
    leader.advanceMillis(1_000);
    assertEquals(List.of("m1", "m0"), leader.fired);
  }

  @Test
  void the_longest_delay_does_not_overflow() {
    leader.change(timerAfter(0, Long.MAX_VALUE));
    leader.advanceMillis(10);
    assertEquals(List.of(), leader.fired);
  }

  /** A job would take the answer "false" for a discard, and skip its failed run. */
  @Test
  void a_retry_request_finds_a_due_timer_that_has_not_been_attempted_yet() {
    leader.tick(10);
    start(1, 0);

    var retry = new MachineCall(MachineOperation.RETRY_TIMER, "m0", "t", Payload.NONE);

    assertEquals("true", MachineReply.decode(leader.due.retryOrDiscard(retry)).value().type());
  }
}
