package io.tidemark.machines.internal.core.state;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.machines.CallAttempt;
import io.tidemark.machines.Command;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.RetryPolicy;
import io.tidemark.machines.internal.core.call.ExternalCallEnding;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/**
 * Call IDs, retry policies and failure handlers. A state lists the outcomes that it has received.
 */
class CallFailuresTest {
  record Send(String key, String url, int times) implements Command<String, Boolean> {}

  record Cancel(String key) implements Command<String, Boolean> {}

  record Post(String url) implements ExternalCall<Object> {}

  private static final String NO_KEY = "";

  // These URLs select how the endpoint behaves. Any other URL is returned as the result.
  private static final String EMPTY_RESULT = "";
  private static final String UNAVAILABLE = "down";
  private static final String INVALID_REQUEST = "invalid";
  private static final String NEVER_RESPONDS = "mute";
  private static final String UNCANCELLABLE = "uncancellable";
  private static final String UNSERIALIZABLE_RESULT = "unserializable";
  private static final String OVERSIZED_RESULT = "huge";

  private static final RetryPolicy THREE_ATTEMPTS = RetryPolicy.defaults().withMaxAttempts(3);

  private static final MachineType<String, String> WITHOUT_HANDLER =
      MachineType.<String, String>of("webhook", "")
          .onCommand(
              Send.class,
              (state, send, effects) -> {
                var effect = effects.none();
                for (int i = 0; i < send.times(); i++) {
                  Post post = new Post(send.url());
                  effect = send.key().isEmpty() ? effect.call(post) : effect.call(send.key(), post);
                }
                return effect.thenReply(after -> true);
              })
          .onCommand(
              Cancel.class,
              (state, cancel, effects) ->
                  effects.none().cancelCall(cancel.key()).thenReply(after -> true))
          .onResult(
              Post.class, (state, post, result, effects) -> effects.persist(result.toString()))
          .onEvent(String.class, String::concat);

  private static final MachineType<String, String> TYPE =
      WITHOUT_HANDLER.onFailure(
          Post.class,
          (state, post, failure, effects) ->
              effects.persist(failure.reason() + " " + failure.attempts()));

  private final Leaders leaders = new Leaders();
  private final List<CallAttempt> attempts = new ArrayList<>();
  private final CompletableFuture<Object> slow = new CompletableFuture<>();
  private Leaders.Partition webhooks;

  private void start(MachineType<String, String> type, RetryPolicy policy) {
    leaders.calls = ExternalCalls.on(Post.class, policy, this::post);
    webhooks = leaders.start(type, 1);
  }

  private CompletionStage<Object> post(Post post, CallAttempt attempt) {
    attempts.add(attempt);
    return switch (post.url()) {
      case UNAVAILABLE -> failedFuture(new IOException("503"));
      case INVALID_REQUEST -> throw new IllegalStateException(new NumberFormatException("422"));
      case NEVER_RESPONDS -> new CompletableFuture<>();
      case UNCANCELLABLE -> slow.minimalCompletionStage();
      case UNSERIALIZABLE_RESULT -> completedFuture(Thread.currentThread());
      case OVERSIZED_RESULT -> completedFuture("x".repeat(2 << 20));
      default -> completedFuture(post.url());
    };
  }

  private void startCall(String url) {
    startCalls(1, url);
  }

  private String startCalls(int count, String url) {
    return send(NO_KEY, url, count);
  }

  private String startCallWithKey(String key, String url) {
    return send(key, url, /* times= */ 1);
  }

  /** Runs a command that starts external calls. Returns why it failed, or "" if it succeeded. */
  private String send(String key, String url, int times) {
    String reason = webhooks.command("a", new Send(key, url, times)).reason();
    leaders.advanceMillis(50);
    return reason;
  }

  private ParkedWorkEntry parked() {
    return webhooks.status().oldestParked();
  }

  private void operate(MachineOperation operation, String key) {
    assertThat(webhooks.call(new MachineCall(operation, "a", key, Payload.NONE)).value().type())
        .isEqualTo("true");
    leaders.advanceMillis(100);
  }

  private void assertEnded(String state, int attemptCount) {
    leaders.advanceMillis(61_000);
    assertThat(webhooks.state("a")).isEqualTo(state);
    assertThat(attempts).hasSize(attemptCount);
    assertThat(webhooks.status().calls().pending() + webhooks.status().timers()).isZero();
  }

  @Test
  void each_external_call_gets_a_unique_id_even_if_the_state_machine_is_deleted_between_calls() {
    start(TYPE, THREE_ATTEMPTS);

    startCalls(20, EMPTY_RESULT);
    startCallWithKey("key", EMPTY_RESULT);
    webhooks.compact();
    webhooks.restart();
    leaders.advanceMillis(100);
    startCallWithKey("key", EMPTY_RESULT);

    assertEnded("", 22);
    assertThat(attempts).extracting(CallAttempt::callId).doesNotHaveDuplicates();
  }

  @Test
  void
      reusing_the_key_of_a_pending_external_call_is_rejected_before_and_after_the_call_is_committed() {
    start(TYPE, THREE_ATTEMPTS);
    webhooks.command("a", new Send("key", NEVER_RESPONDS, /* times= */ 1));

    assertThat(startCallWithKey("key", "ok")).contains("'key' is still pending", "replaceCall");
    assertThat(startCallWithKey("key", "ok")).contains("still pending");
    assertThat(startCallWithKey("#key", "ok")).contains("reserved");
  }

  @Test
  void the_call_id_the_attempt_count_and_the_backoff_survive_a_restart() {
    start(TYPE, THREE_ATTEMPTS.withBackoff(Duration.ofSeconds(20), Duration.ofSeconds(20)));
    startCall(UNAVAILABLE);

    webhooks.compact();
    webhooks.restart();
    leaders.advanceMillis(5_000);

    assertThat(attempts).hasSize(1);
    assertThat(parked().reason()).contains("503");
    assertEnded("ATTEMPTS_EXHAUSTED 3", 3);
    assertThat(attempts).extracting(CallAttempt::number).containsExactly(1L, 2L, 3L);
    assertThat(attempts).extracting(CallAttempt::callId).containsOnly(attempts.get(0).callId());
  }

  @Test
  void a_non_retryable_exception_cause_fails_the_external_call_after_one_attempt() {
    start(TYPE, THREE_ATTEMPTS.withNonRetryable(IllegalArgumentException.class));
    startCall(INVALID_REQUEST);

    assertEnded("NOT_RETRYABLE 1", 1);
  }

  @Test
  void
      a_call_whose_result_cannot_be_stored_is_parked_without_a_retry_until_a_failure_handler_is_deployed() {
    start(WITHOUT_HANDLER, RetryPolicy.defaults());
    startCall(UNSERIALIZABLE_RESULT);
    startCall(OVERSIZED_RESULT);
    webhooks.restart();
    leaders.advanceMillis(61_000);
    assertThat(webhooks.status().parked()).isEqualTo(2);
    assertThat(parked().reason()).contains("succeeded", "onFailure");

    webhooks.update(TYPE);

    assertEnded("RESULT_NOT_STORED 1".repeat(2), 2);
  }

  @Test
  void
      an_operator_can_retry_an_exhausted_call_once_and_then_discard_the_call_and_its_unhandled_failure() {
    start(WITHOUT_HANDLER, THREE_ATTEMPTS);
    startCall(UNAVAILABLE);
    String key = parked().key();
    leaders.advanceMillis(61_000);

    operate(MachineOperation.RETRY_TIMER, key);
    leaders.advanceMillis(61_000);
    operate(MachineOperation.DISCARD_TIMER, key);

    assertThat(parked().reason()).contains("onFailure");
    operate(MachineOperation.DISCARD_TIMER, parked().key());
    assertEnded("", 4);
  }

  @Test
  void a_discarded_call_reaches_the_failure_handler_and_the_log_records_the_outcome_of_each_call() {
    start(TYPE, THREE_ATTEMPTS);

    startCall(EMPTY_RESULT);
    startCall(UNAVAILABLE);
    operate(MachineOperation.DISCARD_TIMER, parked().key());
    startCallWithKey("key", NEVER_RESPONDS);
    webhooks.command("a", new Cancel("key"));

    assertEnded("DISCARDED 1", 3);
    assertThat(
            webhooks
                .records()
                .map(it -> ExternalCallEnding.fromHeaders(it.headers()))
                .filter(Objects::nonNull))
        .extracting(it -> it.kind().name())
        .containsExactly("RESULT", "FAILURE", "CANCELLED");
  }

  @Test
  void a_slow_external_call_that_completes_within_its_timeout_is_not_retried() {
    start(TYPE, THREE_ATTEMPTS.withTimeout(Duration.ofMinutes(2)));
    startCall(UNCANCELLABLE);
    leaders.advanceMillis(70_000);

    slow.complete("done");

    assertEnded("done", 1);
  }

  @Test
  void a_late_result_of_an_uncancellable_attempt_is_ignored_after_the_call_has_failed() {
    start(TYPE, THREE_ATTEMPTS.withConcurrency(1));
    startCall(UNCANCELLABLE);
    leaders.advanceMillis(100_000);

    slow.complete("late");

    assertEnded("ATTEMPTS_EXHAUSTED 3", 3);
  }

  @Test
  void a_backlog_of_retries_does_not_delay_a_first_attempt() {
    start(TYPE, RetryPolicy.defaults().withTimeout(Duration.ofSeconds(10)));
    startCalls(600, NEVER_RESPONDS);
    leaders.advanceMillis(115_000);

    startCall("healthy");

    assertThat(webhooks.state("a")).isEqualTo("healthy");
  }

  @Test
  void
      a_draining_node_starts_no_new_attempt_and_waits_until_the_result_of_the_running_attempt_is_committed() {
    start(TYPE, THREE_ATTEMPTS);
    startCall(UNCANCELLABLE);
    assertThat(webhooks.attempts.drain()).isOne();

    startCall(" next");
    slow.complete("done");
    assertThat(webhooks.attempts.drain()).isOne();
    leaders.advanceMillis(0);

    assertThat(webhooks.attempts.drain()).isZero();
    assertThat(attempts).hasSize(1);
    webhooks.restart();
    assertEnded("done next", 2);
  }

  @Test
  void a_command_with_too_many_external_calls_fails_with_advice_to_use_a_windowed_fan_out() {
    start(TYPE, THREE_ATTEMPTS);

    assertThat(startCalls(10_000, "ok")).contains("10000 external calls", "fan-out with a window");
  }

  @Test
  void a_retry_policy_rejects_values_that_are_out_of_range() {
    assertThatIllegalArgumentException().isThrownBy(() -> THREE_ATTEMPTS.withMaxAttempts(0));
    assertThatIllegalArgumentException().isThrownBy(() -> THREE_ATTEMPTS.withConcurrency(0));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> THREE_ATTEMPTS.withTimeout(Duration.ZERO));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> THREE_ATTEMPTS.withBackoff(Duration.ofDays(2), Duration.ofDays(1)));
  }
}
