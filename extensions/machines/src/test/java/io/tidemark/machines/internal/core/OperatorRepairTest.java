package io.tidemark.machines.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.machines.Command;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.state.Leaders;
import io.tidemark.machines.internal.core.timers.ParkedWorkCause;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class OperatorRepairTest {
  record Start() implements Command<String, Boolean> {}

  record Fail() implements Command<String, Boolean> {}

  record SetReason(String text) implements Command<String, Boolean> {}

  private static final MachineType<String, String> TYPE =
      MachineType.<String, String>of("order", "")
          .onCommand(
              SetReason.class,
              (reason, it, effects) -> effects.persist(it.text()).thenReply(after -> true))
          .onCommand(
              Start.class,
              (reason, it, effects) ->
                  effects
                      .none()
                      .startTimer("work", new Fail(), Duration.ZERO)
                      .thenReply(same -> true))
          .onCommand(
              Fail.class,
              (reason, it, effects) -> {
                throw new IllegalStateException(reason + " in order " + effects.machineId());
              })
          .onEvent(String.class, (reason, next) -> next)
          .withOperatorCommand(SetReason.class);

  private final Leaders leaders = new Leaders();
  private final Leaders.Partition leader = leaders.start(TYPE, 1);

  private void failWith(String id, String reason) {
    leader.command(id, new SetReason(reason));
    leader.command(id, new Start());
  }

  private List<ParkedWorkCause> causes() {
    leaders.advanceMillis(500);
    return leader.status().parkedCauses();
  }

  private void discard(String id, String cause) {
    leader.call(
        new MachineCall(
            MachineOperation.DISCARD_TIMER, id, "work", new Payload(cause, Payload.NONE.bytes())));
  }

  private MachineReply send(String name, String json) {
    return leader.call(
        new MachineCall(
            MachineOperation.OPERATOR_COMMAND,
            "a",
            "",
            new Payload(name, MachineRecords.key(json))));
  }

  @Test
  @Tag("long")
  void
      a_rare_failure_cause_is_listed_beside_a_mass_failure_and_remains_after_the_mass_failure_is_discarded() {
    IntStream.range(0, 1_100).forEach(it -> failWith("o-" + it, "outage"));
    failWith("last", "bad address");
    assertThat(causes()).map(ParkedWorkCause::count).containsExactly(1_100L, 1L);
    String outage = causes().get(0).id();

    ParkedWorkPage.Request request = ParkedWorkPage.Request.firstPage(outage, "");
    do {
      ParkedWorkPage page = ParkedWorkPage.decode(leader.read(request.toMachineCall()).value());
      page.items().forEach(it -> discard(it.machineId(), outage));
      request = new ParkedWorkPage.Request(outage, "", page.next(), page.until());
    } while (request.afterOffset() >= 0);

    assertThat(causes())
        .map(ParkedWorkCause::example)
        .containsExactly("java.lang.IllegalStateException: bad address in order last");
  }

  record Charge() implements ExternalCall<Boolean> {}

  @Test
  @Tag("long")
  void paging_lists_each_parked_external_call_once_although_retries_rewrite_the_records() {
    leaders.calls =
        ExternalCalls.on(
            Charge.class, it -> CompletableFuture.failedFuture(new IOException("outage")));
    Leaders.Partition payments =
        leaders.start(
            MachineType.<String, String>of("payment", "")
                .onCommand(
                    Start.class,
                    (state, it, effects) ->
                        effects.none().call(new Charge()).thenReply(same -> true)),
            1);
    IntStream.range(0, 120).forEach(it -> payments.command("p-" + it, new Start()));

    List<String> found = new ArrayList<>();
    ParkedWorkPage.Request request = ParkedWorkPage.Request.firstPage("", "");
    do {
      leaders.advanceMillis(5_000);
      ParkedWorkPage page = ParkedWorkPage.decode(payments.read(request.toMachineCall()).value());
      page.items().forEach(it -> found.add(it.machineId()));
      request = new ParkedWorkPage.Request("", "", page.next(), page.until());
    } while (request.afterOffset() >= 0);

    assertThat(found).hasSize(120).doesNotHaveDuplicates();
    payments.restart();
    leaders.advanceMillis(1_000);
    assertThat(payments.status().parkedCauses()).map(ParkedWorkCause::count).containsExactly(120L);
  }

  @Test
  void discarding_by_cause_skips_a_timer_that_has_since_failed_for_another_reason() {
    failWith("o-1", "bad address");
    String badAddress = causes().get(0).id();
    leader.command("o-1", new SetReason("outage"));
    leaders.advanceMillis(2_000);

    discard("o-1", badAddress);

    assertThat(causes()).singleElement().matches(it -> it.example().contains("outage"));
  }

  @Test
  void the_example_of_a_failure_cause_is_replaced_when_its_timer_is_discarded() {
    failWith("o-1", "outage");
    failWith("o-2", "outage");

    discard("o-1", causes().get(0).id());
    leaders.advanceMillis(100);

    assertThat(leader.status().parkedCauses().get(0).example()).endsWith("o-2");
  }

  @Test
  void too_many_distinct_error_messages_are_grouped_into_one_mixed_cause() {
    IntStream.rangeClosed(1, 60).forEach(it -> failWith("o-" + it, "x".repeat(it)));

    assertThat(causes()).hasSize(6).last().matches(it -> it.isMixed() && it.count() == 55);
  }

  @Test
  void only_declared_operator_commands_with_valid_json_are_accepted() {
    assertThat(send("SetReason", " { \"text\": \"fine\" } ").error()).isEqualTo(ErrorCode.NONE);

    for (String name : List.of("Start", "SetReason@2", "SetReason#1", "java.io.File", "-")) {
      assertThat(send(name, "{}").reason()).contains("not an operator command");
    }
    for (String json :
        List.of(
            "",
            "null",
            "{}",
            "{\"text\":1}",
            "{\"text\":\"a\",\"more\":1}",
            "{\"text\":\"a\"} {}",
            "[".repeat(3_000))) {
      assertThat(send("SetReason", json).reason())
          .as(json)
          .contains("in the form {\"text\":\"\"}")
          .doesNotContain("stored");
    }
    assertThat(send("SetReason", " ".repeat(5_000)).error()).isEqualTo(ErrorCode.MESSAGE_TOO_LARGE);
    leaders.advanceMillis(100);
    assertThat(leader.state("a")).isEqualTo("fine");
  }

  @Test
  void declaring_an_operator_command_without_a_handler_is_rejected() {
    assertThatThrownBy(() -> MachineType.of("order", "").withOperatorCommand(Start.class))
        .hasMessageContaining("onCommand");
  }
}
