package io.tidemark.sagas;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import akka.Done;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.Machines;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Waits for a saga on a real node, because watching a state machine needs an actor system. */
@Tag("long")
class TripEndpointTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  @Test
  void the_endpoint_returns_the_saga_outcome_or_202_while_pending_and_the_outcome_on_a_retry() {
    CompletableFuture<Trip.Booking> slow = new CompletableFuture<>();
    ExternalCalls calls =
        ExternalCalls.on(
                Trip.Book.class,
                it ->
                    it.customer().equals("ada")
                        ? slow.copy()
                        : completedFuture(Trip.Booking.SOLD_OUT))
            .on(Trip.CancelBooking.class, it -> completedFuture(Done.done()));
    TripEndpoint endpoint =
        new TripEndpoint(TIDEMARK.node(1), Machines.get(TIDEMARK.node(1)).init(Trip.TYPE, calls));

    assertThat(await(endpoint.put("oslo", "bob", Duration.ofMinutes(1)))).isEqualTo(409);
    assertThat(await(endpoint.put("rome", "ada", Duration.ofMillis(100)))).isEqualTo(202);
    slow.complete(Trip.Booking.CONFIRMED);
    assertThat(await(endpoint.put("rome", "ada", Duration.ofMinutes(1)))).isEqualTo(200);
  }
}
