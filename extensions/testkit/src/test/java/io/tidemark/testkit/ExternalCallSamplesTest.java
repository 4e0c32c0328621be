package io.tidemark.testkit;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.machines.Command;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.RetryPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The sample file also protects the values that external calls store. */
class ExternalCallSamplesTest {
  record Place() implements Command<String, Boolean> {}

  record Charge(long amount) implements ExternalCall<Receipt> {}

  record Receipt(String id) {}

  record Paid(String id) {}

  record Notify(String address) implements ExternalCall<String> {}

  record Abandoned(String why) {}

  interface Renamed {
    record Abandoned(String reason) {}

    record Charge(long amount) implements ExternalCall<Receipt> {}

    record Receipt(String number) {}

    record Paid(String receipt) {}

    record Notify(String email) implements ExternalCall<String> {}
  }

  @TempDir Path directory;

  @SuppressWarnings("unchecked")
  private <R> void check(
      ExternalCall<R> charge, R receipt, Object paid, ExternalCall<String> notify) {
    var charges = (Class<ExternalCall<R>>) charge.getClass();
    var notifications = (Class<ExternalCall<String>>) notify.getClass();
    MachineType<Object, String> order =
        MachineType.<Object, String>of("order", "")
            .onCommand(
                Place.class,
                (state, place, effects) ->
                    effects.none().call("card", charge).thenReply(after -> true))
            .onResult(
                charges,
                (state, call, result, effects) -> effects.persist(paid).call("mail", notify))
            .onEvent(paid.getClass(), (state, event) -> "paid");
    MachineTestKit.of(order)
        .withExternalCalls(
            ExternalCalls.on(charges, call -> completedFuture(receipt))
                .on(notifications, call -> completedFuture("sent")))
        .checkSamples(directory.resolve("order.txt"), kit -> kit.ask(order, "a", new Place()));
  }

  private void checkFailure(Object abandoned) {
    MachineType<Object, String> order =
        MachineType.<Object, String>of("order", "")
            .onCommand(
                Place.class,
                (state, place, effects) ->
                    effects.none().call(new Charge(1)).thenReply(after -> true))
            .onFailure(Charge.class, (state, call, failure, effects) -> effects.persist(abandoned))
            .onEvent(abandoned.getClass(), (state, event) -> "abandoned");
    MachineTestKit.of(order)
        .withExternalCalls(
            ExternalCalls.on(
                Charge.class,
                RetryPolicy.defaults().withMaxAttempts(3),
                (call, attempt) -> failedFuture(new IOException("503"))))
        .checkSamples(
            directory.resolve("order.txt"),
            kit -> {
              kit.ask(order, "a", new Place());
              kit.advance(Duration.ofMinutes(1));
            });
  }

  @Test
  void check_samples_detects_a_renamed_field_in_the_event_of_a_failure_handler() {
    checkFailure(new Abandoned("outage"));
    checkFailure(new Abandoned("outage"));

    assertThatThrownBy(() -> checkFailure(new Renamed.Abandoned("outage")))
        .hasMessageContaining("'why' of Abandoned");
  }

  @Test
  void
      check_samples_detects_a_renamed_field_in_a_call_its_result_and_the_event_of_its_result_handler() {
    Charge charge = new Charge(1);
    Receipt receipt = new Receipt("r");
    Paid paid = new Paid("r");
    Notify notify = new Notify("a");
    check(charge, receipt, paid, notify);
    check(charge, receipt, paid, notify);

    assertThatThrownBy(() -> check(charge, receipt, paid, new Renamed.Notify("a")))
        .hasMessageContaining("'address' of Notify");
    assertThatThrownBy(() -> check(new Renamed.Charge(1), new Renamed.Receipt("r"), paid, notify))
        .hasMessageContaining("'id' of Receipt");
    assertThatThrownBy(() -> check(charge, receipt, new Renamed.Paid("r"), notify))
        .hasMessageContaining("'id' of Paid");
  }
}
