package io.tidemark.sagas;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.Done;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.RetryPolicy;
import io.tidemark.testkit.MachineTestKit;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the recipes of the guide "Sagas and external calls" in virtual time. */
class SagaRecipesTest {
  /**
   * Remembers cancellations. A customer's name says which part is sold out or loses its responses.
   */
  private static final class TravelAgency {
    final Map<String, Trip.Booking> bookings = new HashMap<>();

    CompletionStage<Trip.Booking> book(Trip.Book call) {
      boolean isSoldOut = call.customer().equals("no " + call.part());
      Trip.Booking booking =
          bookings.computeIfAbsent(
              call.tripId() + call.part(),
              it -> isSoldOut ? Trip.Booking.SOLD_OUT : Trip.Booking.CONFIRMED);
      return call.customer().equals("lost " + call.part())
          ? failedFuture(new IOException("reset"))
          : completedFuture(booking);
    }

    CompletionStage<Done> cancel(Trip.CancelBooking call) {
      bookings.put(call.tripId() + call.part(), Trip.Booking.SOLD_OUT);
      return completedFuture(Done.done());
    }

    boolean agreesWith(Map.Entry<String, Trip> trip) {
      long confirmed =
          Stream.of(Trip.Part.values())
              .filter(it -> bookings.get(trip.getKey() + it) == Trip.Booking.CONFIRMED)
              .count();
      return switch (trip.getValue().status()) {
        case BOOKED -> confirmed == 3;
        case CANCELLED -> confirmed == 0;
        default -> false;
      };
    }
  }

  private static final List<String> CUSTOMERS = List.of("ada", "no CAR", "lost HOTEL");

  private static ExternalCalls callsOf(TravelAgency agency) {
    return ExternalCalls.on(
            Trip.Book.class, RetryPolicy.defaults().withMaxAttempts(3), agency::book)
        .on(Trip.CancelBooking.class, agency::cancel);
  }

  @Test
  void the_trip_saga_is_cancelled_if_a_booking_is_sold_out_or_its_call_keeps_failing() {
    MachineTestKit kit =
        MachineTestKit.of(Trip.TYPE).withExternalCalls(callsOf(new TravelAgency()));

    CUSTOMERS.forEach(it -> kit.ask(Trip.TYPE, it, new Trip.Start(it)));
    kit.advance(Duration.ofMinutes(1));

    assertThat(CUSTOMERS)
        .map(it -> kit.state(Trip.TYPE, it).status())
        .containsExactly(Trip.Status.BOOKED, Trip.Status.CANCELLED, Trip.Status.CANCELLED);
  }

  @Test
  @Tag("long")
  void a_trip_is_booked_completely_or_not_at_all_despite_faults() {
    MachineTestKit.of(Trip.TYPE)
        .withSeeds(10)
        .simulate(
            (kit, random) -> {
              TravelAgency agency = new TravelAgency();
              kit.withExternalCalls(callsOf(agency));
              for (String customer : CUSTOMERS) {
                kit.tell(Trip.TYPE, customer, new Trip.Start(customer));
                if (random.nextInt(3) == 0) {
                  kit.tell(Trip.TYPE, customer, new Trip.Cancel());
                }
              }
              kit.withRule(
                  "all or nothing",
                  it -> it.states(Trip.TYPE).entrySet().stream().allMatch(agency::agreesWith));
            });
  }

  @Test
  void an_approval_is_accepted_before_its_deadline_and_expires_afterwards() {
    MachineTestKit kit =
        MachineTestKit.of(Approval.TYPE)
            .withExternalCalls(
                ExternalCalls.on(Approval.Notify.class, it -> completedFuture(Done.done())));
    Approval.Ask ask = new Approval.Ask("grace", kit.now().plus(Duration.ofDays(3)));
    kit.ask(Approval.TYPE, "early", ask);
    kit.ask(Approval.TYPE, "late", ask);

    kit.advance(Duration.ofDays(2));
    kit.ask(Approval.TYPE, "early", new Approval.Approve());
    kit.advance(Duration.ofDays(2));

    assertThat(kit.ask(Approval.TYPE, "early", new Approval.Reject())).isEqualTo(Approval.APPROVED);
    assertThat(kit.ask(Approval.TYPE, "late", new Approval.Approve())).isEqualTo(Approval.EXPIRED);
  }

  @Test
  void a_webhook_gives_up_after_five_attempts_with_one_idempotency_key() {
    List<String> keys = new ArrayList<>();
    Webhook.Client unavailable =
        (url, body, idempotencyKey) -> {
          keys.add(idempotencyKey);
          return failedFuture(new IOException("503 Service Unavailable"));
        };
    MachineTestKit kit =
        MachineTestKit.of(Webhook.TYPE).withExternalCalls(Webhook.calls(unavailable));

    kit.ask(Webhook.TYPE, "acme", new Webhook.Notify("https://example.com/hook", "paid"));
    kit.advance(Duration.ofHours(1));

    assertThat(keys).hasSize(5).containsOnly(keys.get(0));
    assertThat(kit.state(Webhook.TYPE, "acme").abandoned()).isEqualTo(1);
  }

  @Test
  @Tag("long")
  void a_batch_processes_each_of_ten_thousand_items_once() {
    List<Integer> processed = new ArrayList<>();
    MachineTestKit kit =
        MachineTestKit.of(Batch.TYPE)
            .withExternalCalls(
                ExternalCalls.on(
                    Batch.ProcessItem.class,
                    RetryPolicy.defaults().withMaxAttempts(1),
                    item -> {
                      processed.add(item.index());
                      return item.index() % 100 == 0
                          ? failedFuture(new IOException("corrupt"))
                          : completedFuture(Done.done());
                    }));

    kit.ask(Batch.TYPE, "import", new Batch.Start(10_000));
    kit.settle();

    assertThat(kit.state(Batch.TYPE, "import"))
        .isEqualTo(new Batch(/* items= */ 10_000, /* succeeded= */ 9_900, /* failed= */ 100));
    assertThat(processed).hasSize(10_000);
    assertThat(Set.copyOf(processed)).hasSize(10_000);
  }

  @Test
  void an_unbounded_fan_out_fails_the_test_with_advice_to_use_a_window() {
    Batch.ProcessItem item = new Batch.ProcessItem("import", 0);
    MachineType<Batch, Batch> type =
        MachineType.<Batch, Batch>of(
                "batch", new Batch(/* items= */ 0, /* succeeded= */ 0, /* failed= */ 0))
            .onCommand(Batch.Start.class, Batch::start)
            .onResult(
                Batch.ProcessItem.class,
                (batch, call, result, effects) -> {
                  var effect = effects.none();
                  for (int i = 0; i < 10_000; i++) {
                    effect = effect.call(item);
                  }
                  return effect;
                })
            .onEvent(Batch.class, (batch, next) -> next);
    MachineTestKit kit =
        MachineTestKit.of(type)
            .withExternalCalls(
                ExternalCalls.on(Batch.ProcessItem.class, it -> completedFuture(Done.done())));

    kit.tell(type, "import", new Batch.Start(1));

    assertThatThrownBy(kit::settle).hasMessageContaining("fan-out with a window");
  }
}
