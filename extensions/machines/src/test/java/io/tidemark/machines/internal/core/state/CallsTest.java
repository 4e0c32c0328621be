package io.tidemark.machines.internal.core.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.RetryPolicy;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.ResultCommand;
import io.tidemark.machines.internal.core.timers.ExternalCallsStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules E8 to E11. A machine's state is the text of its results. */
class CallsTest {
  record Act() implements Command<String, Boolean> {}

  record Expire() implements Command<String, Boolean> {}

  record Charge(Object card) implements ExternalCall<String> {}

  record Mail() implements ExternalCall<Thread> {}

  record Unknown() implements ExternalCall<String> {}

  record Noted(String text) {}

  private final Leaders leaders = new Leaders();
  private final List<CompletableFuture<String>> charges = new ArrayList<>();
  private final Leaders.Partition orders;
  private UnaryOperator<Effect.Builder<Noted, String>> action;
  private int mails;
  private boolean hasBug;

  CallsTest() {
    leaders.calls =
        ExternalCalls.on(
                Charge.class, RetryPolicy.defaults().withConcurrency(3), it -> attemptCharge())
            .on(Mail.class, it -> mail());
    orders = leaders.start(type(), 1);
  }

  private MachineType<Noted, String> type() {
    return MachineType.<Noted, String>of("order", "")
        .withMaxInMemory(1)
        .onCommand(Act.class, (all, it, e) -> action.apply(e.none()).thenReply(after -> true))
        .onCommand(
            Expire.class,
            (all, it, e) ->
                e.persist(new Noted("expired")).cancelCall("card").thenReply(after -> true))
        .onResult(
            Charge.class,
            (all, it, result, e) ->
                e.persist(new Noted(unlessBuggy(result))).cancelTimer("deadline"))
        .onEvent(Noted.class, (all, it) -> all + it.text());
  }

  private <T> T unlessBuggy(T value) {
    if (hasBug) {
      throw new StackOverflowError("a bug");
    }
    return value;
  }

  private CompletableFuture<String> attemptCharge() {
    charges.add(new CompletableFuture<>());
    return charges.get(charges.size() - 1);
  }

  private CompletableFuture<Thread> mail() {
    mails++;
    return CompletableFuture.completedFuture(unlessBuggy(Thread.currentThread()));
  }

  private MachineReply act(String id, UnaryOperator<Effect.Builder<Noted, String>> effect) {
    action = effect;
    return orders.command(id, new Act());
  }

  private void charge(String id) {
    act(id, it -> it.replaceCall("card", new Charge("visa")));
    leaders.advanceMillis(0);
  }

  private void completeAttempt(int attempt, String result) {
    charges.get(attempt).complete(result);
    leaders.advanceMillis(100);
  }

  private void assertEnds(String state, int attempts) {
    leaders.advanceMillis(61_000);
    assertEquals(state, orders.state("a"));
    assertEquals(attempts, charges.size());
    assertEquals(ExternalCallsStatus.NONE, orders.status().calls());
    assertEquals(0, orders.status().parked() + orders.status().timers());
  }

  @Test
  void an_external_call_starts_only_after_its_commit_and_without_waiting_for_a_tick() {
    act("a", it -> it.call("card", new Charge("lost")));
    orders.elect();
    assertEnds("", 0);

    charge("a");
    charges.get(0).complete("paid");
    leaders.advanceMillis(0);

    assertEquals("paid", orders.state("a"));
    assertEnds("paid", 1);
  }

  @Test
  void a_release_without_the_result_handler_runs_the_call_and_parks_the_result_until_an_upgrade() {
    charge("a");
    orders.update(MachineType.<Noted, String>of("order", ""));
    leaders.advanceMillis(100);
    completeAttempt(1, "paid");
    assertEquals(1, orders.status().parked());
    orders.update(type());
    assertEnds("paid", 2);
  }

  @Test
  void
      a_leader_without_the_function_for_a_call_polls_its_peers_and_only_a_replica_with_it_offers_to_lead() {
    charge("a");
    ExternalCalls newer = leaders.calls;
    leaders.replicas = List.of(1, 2);
    leaders.calls = ExternalCalls.none();
    assertEquals(PeerCapabilityPoller.LACKS, responseToFirstPoll());
    leaders.calls = newer;
    assertEquals(PeerCapabilityPoller.WOULD_LEAD, responseToFirstPoll());
  }

  private byte responseToFirstPoll() {
    orders.update(type());
    leaders.advanceMillis(100);
    SessionResponse response = leaders.deliver(leaders.deliveries.get(0));
    return LengthPrefixedList.split(response.replies()).get(0).get();
  }

  @Test
  void a_failing_external_call_appears_in_the_status_and_is_retried_with_exponential_backoff() {
    hasBug = true;
    act("a", it -> it.call("mail", new Mail()));
    leaders.advanceMillis(0);

    leaders.advanceMillis(60_000);

    assertThat(mails).isBetween(6, 7);
    assertEquals(mails, orders.status().oldestParked().attempts());
    assertEquals(new ExternalCallsStatus(1, 60_000), orders.status().calls());
    assertThat(orders.status().oldestParked().reason()).contains("a bug");
    hasBug = false;
    assertEnds("", 0);
  }

  @Test
  void retries_of_calls_that_failed_together_are_spread_by_jitter() {
    hasBug = true;
    for (int i = 0; i < 50; i++) {
      act("m" + i, it -> it.call("mail", new Mail()));
    }

    leaders.advanceMillis(750);

    assertThat(mails).as(mails + " attempts").isGreaterThan(55).isLessThan(95);
  }

  @Test
  void a_timeout_cancels_the_attempt_before_its_retry() {
    charge("a");
    leaders.advanceMillis(29_950);
    assertFalse(charges.get(0).isDone());

    leaders.advanceMillis(100);
    assertTrue(charges.get(0).isCancelled());
    assertThat(orders.status().oldestParked().reason()).contains("RetryPolicy.withTimeout");

    leaders.advanceMillis(1_100);
    completeAttempt(1, "second");
    assertEnds("second", 2);
  }

  @Test
  void the_result_of_a_replaced_call_is_dropped_before_and_after_the_replacement_is_committed() {
    charge("a");
    charge("a");
    completeAttempt(0, "first");
    charges.get(1).complete("second");
    charge("a");

    completeAttempt(2, "third");

    assertEnds("third", 3);
  }

  @Test
  void a_pending_external_call_is_retried_after_a_leader_crash() {
    charge("a");
    orders.compact();
    orders.restart();
    leaders.advanceMillis(100);

    completeAttempt(0, "of the crashed leader");
    completeAttempt(1, "paid");

    assertEnds("paid", 2);
  }

  @Test
  void a_reelected_leader_waits_for_its_running_attempt_instead_of_starting_another() {
    charge("a");
    orders.elect();
    leaders.advanceMillis(5_000);

    completeAttempt(0, "paid");

    assertEnds("paid", 1);
  }

  @Test
  void
      a_leader_that_cannot_commit_runs_a_bounded_number_of_calls_and_leaves_the_rest_to_the_next_leader() {
    leaders.setSideEffectsPaused(true);
    for (int i = 0; i < 500; i++) {
      act("m" + i, it -> it.call("mail", new Mail()));
    }
    leaders.advanceMillis(100);

    leaders.commits = false;
    leaders.setSideEffectsPaused(false);
    leaders.advanceMillis(1_000);
    leaders.commits = true;
    orders.restart();

    assertEnds("", 0);
    assertEquals(500 + 128, mails);
  }

  @Test
  void the_result_of_a_call_reloads_its_passivated_state_machine() {
    charge("a");
    completeAttempt(0, "one ");
    charge("a");
    charge("b");
    completeAttempt(2, "evicts a");

    completeAttempt(1, "two");

    assertEnds("one two", 3);
  }

  @Test
  void a_parked_result_survives_a_restart_and_its_call_is_not_repeated() {
    hasBug = true;
    charge("a");
    completeAttempt(0, "paid");
    orders.restart();
    leaders.advanceMillis(500);
    assertEquals(1, orders.status().parked());

    hasBug = false;

    assertEnds("paid", 1);
  }

  @Test
  void only_the_first_of_a_racing_deadline_and_call_result_takes_effect() {
    for (int steps = 0; steps < 4; steps++) {
      charge("m" + steps);
      orders.command("m" + steps, new Expire());
      leaders.runSteps(steps);
      completeAttempt(steps, "paid");
      assertEquals("expired", orders.state("m" + steps));
    }
    act("a", it -> it.startTimer("deadline", new Expire(), Duration.ZERO));
    charge("a");

    completeAttempt(4, "paid");

    assertEnds("paid", 5);
  }

  @Test
  void discarding_a_parked_call_does_not_affect_the_call_that_has_replaced_it() {
    hasBug = true;
    act("a", it -> it.call("card", new Mail()));
    String key = parkedKey();
    charge("a");
    assertFalse(discard(key));

    orders.elect();
    leaders.advanceMillis(100);
    assertFalse(discard(key));

    charges.get(0).completeExceptionally(new IllegalStateException("down"));
    String own = parkedKey();
    assertFalse(discard(key));
    assertEquals("call 'card'", ParkedWorkEntry.describeKey(own));
    assertEquals(
        own,
        MachineView.decode(orders.read(MachineView.request("a", MachineView.Cursor.NEWEST)).value())
            .work()
            .get(0)
            .key());
    assertTrue(discard(own));
    assertTrue(discard(parkedKey()));
    assertEnds("", 1);
  }

  @Test
  void a_new_leader_rejects_the_discard_of_a_timer_that_it_has_not_yet_tried_to_fire() {
    act("a", it -> it.startTimerAt("deadline", new Expire(), Instant.EPOCH));
    leaders.setSideEffectsPaused(true);
    leaders.advanceMillis(100);
    orders.elect();
    leaders.advanceMillis(100);

    assertFalse(discard("deadline"));
    leaders.setSideEffectsPaused(false);
    assertEnds("expired", 0);
  }

  private String parkedKey() {
    leaders.advanceMillis(100);
    return orders.status().oldestParked().key();
  }

  private boolean discard(String key) {
    var call = new MachineCall(MachineOperation.DISCARD_TIMER, "a", key, Payload.NONE);
    return Boolean.parseBoolean(orders.call(call).value().type());
  }

  @Test
  void a_deadline_that_cancels_a_call_also_removes_its_parked_result() {
    hasBug = true;
    charge("a");
    act("a", it -> it.startTimer("deadline", new Expire(), Duration.ofMillis(500)));
    completeAttempt(0, "paid");
    assertEquals(1, orders.status().parked());

    hasBug = false;

    assertEnds("expired", 1);
  }

  @Test
  void hanging_calls_of_one_class_respect_their_concurrency_limit_and_do_not_block_other_classes() {
    for (int i = 0; i < 200; i++) {
      act("m" + i, it -> it.call("card", new Charge("visa")).call("mail", new Mail()));
    }
    leaders.advanceMillis(500);
    assertEquals(List.of(3, 200), List.of(charges.size(), mails));

    for (int i = 0; i < 200; i++) {
      completeAttempt(i, "paid");
    }

    assertEnds("", 200);
  }

  @Test
  void open_requests_to_an_unresponsive_service_stay_within_the_concurrency_limit() {
    for (int i = 0; i < 50; i++) {
      charge("m" + i);
    }

    leaders.advanceMillis(400_000);

    assertEquals(3, charges.stream().filter(it -> !it.isCancelled()).count());
    assertTrue(charges.get(0).isCancelled());
  }

  @Test
  void a_call_that_blocks_its_thread_is_not_retried_meanwhile_and_does_not_starve_other_calls() {
    List<Runnable> blocked = new ArrayList<>();
    leaders.callThreads = blocked::add;
    charge("blocks");
    leaders.advanceMillis(200_000);

    leaders.callThreads = Runnable::run;
    charge("a");

    assertEquals(List.of(1, 1), List.of(blocked.size(), charges.size()));
    assertThat(orders.status().oldestParked().reason()).contains("still blocks");
    assertEquals(1, orders.status().oldestParked().attempts());
    blocked.get(0).run();
    assertTrue(charges.get(1).isCancelled());
    completeAttempt(0, "paid");
    while (charges.size() < 3) {
      leaders.advanceMillis(1_000);
    }
    completeAttempt(2, "retried");
    assertEquals("retried", orders.state("blocks"));
  }

  @Test
  void
      a_replaced_call_counts_towards_the_concurrency_limit_if_running_and_never_starts_if_still_queued() {
    for (int i = 0; i < 10; i++) {
      charge("a");
      leaders.advanceMillis(50);
    }
    assertEquals(3, charges.size());

    completeAttempt(0, "replaced");
    completeAttempt(3, "paid");

    assertEnds("paid", 4);
  }

  @Test
  void calls_wait_until_a_restore_is_finished() {
    leaders.setSideEffectsPaused(true);
    charge("a");
    orders.restart();
    leaders.advanceMillis(5_000);
    assertEquals(0, charges.size());

    leaders.setSideEffectsPaused(false);
    leaders.advanceMillis(50);
    completeAttempt(0, "paid");

    assertEnds("paid", 1);
  }

  @Test
  void a_leader_without_the_function_for_a_call_parks_the_call_until_an_upgrade() {
    charge("a");
    ExternalCalls newer = leaders.calls;
    leaders.calls = ExternalCalls.none();
    orders.update(type());
    leaders.advanceMillis(500);
    assertThat(orders.status().oldestParked().reason()).contains("ExternalCalls.on(Charge.class");

    leaders.calls = newer;
    orders.update(type());
    leaders.advanceMillis(100);
    completeAttempt(1, "paid");

    assertEnds("paid", 2);
  }

  @Test
  void a_call_that_cannot_be_stored_or_run_fails_its_whole_command() {
    assertRejected(new Charge("x".repeat(2 << 20)), "bytes; allowed");
    assertRejected(new Charge(Thread.currentThread()), "cannot store a call");
    assertRejected(new Unknown(), "no function for the external call Unknown");

    assertEnds("", 0);
  }

  private void assertRejected(ExternalCall<?> call, String text) {
    String reason = act("a", it -> it.call("good", new Charge("visa")).call("bad", call)).reason();
    assertTrue(reason.contains(text), reason);
  }

  @Test
  void dropping_the_effect_builder_of_a_call_or_using_its_key_twice_fails_the_command() {
    UnaryOperator<Effect.Builder<Noted, String>> ignoresBuilder =
        it -> {
          it.call("mail", new Mail());
          return it;
        };

    assertThat(act("a", ignoresBuilder).reason()).contains("would lose the call 'mail'");
    assertThat(act("a", it -> ignoresBuilder.apply(it).cancelTimer("t")).reason())
        .contains("would lose");
    assertThat(act("a", it -> it.call("k", new Mail()).call("k", new Mail())).reason())
        .contains("still pending");
  }

  @Test
  void dropping_an_effect_builder_fails_the_command_and_names_the_lost_event_or_message() {
    record Drop(boolean isEvent) implements Command<String, Boolean> {}
    orders.update(
        type()
            .onCommand(
                Drop.class,
                (all, it, e) -> {
                  if (it.isEvent()) {
                    e.persist(new Noted("dropped"));
                  } else {
                    e.none().send(type(), "b", new Expire());
                  }
                  return e.persist(new Noted("kept")).thenReply(after -> true);
                }));
    leaders.advanceMillis(100);

    assertEquals(ErrorCode.HANDLER_FAILED, orders.command("a", new Drop(false)).error());
    assertThat(orders.command("a", new Drop(false)).reason()).contains("the message Expire");
    assertThat(orders.command("a", new Drop(true)).reason()).contains("would lose the event Noted");
    assertEnds("", 0);
  }

  @Test
  void a_call_result_forged_by_a_client_is_rejected() {
    Payload forged =
        new ResultCommand(0, ResultCommand.EXTERNAL_RESPONDER, Payload.NONE, Payload.NONE)
            .toCommand();

    assertEquals(ErrorCode.INVALID_REQUEST, orders.call(new MachineCall("a", "", forged)).error());
  }

  @Test
  @Tag("long")
  void a_partition_at_the_pending_call_limit_rejects_additional_calls_but_accepts_replacements() {
    for (int i = 0; i < 100_000; i++) {
      act("m" + i, it -> it.call("card", new Charge("visa")));
      if (i % 1_000 == 999) {
        leaders.advanceMillis(50);
      }
    }

    assertEquals(ErrorCode.OVERLOADED, act("a", it -> it.call("card", new Mail())).error());
    assertEquals(ErrorCode.NONE, act("m7", it -> it.replaceCall("card", new Mail())).error());
    leaders.advanceMillis(100);
    assertEquals(ErrorCode.NONE, act("a", it -> it.call("card", new Mail())).error());
  }
}
