package io.tidemark.internal.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RetryTest {
  @Test
  void backoff_doubles_up_to_its_limit_and_starts_again_after_a_reset() {
    Backoff backoff = new Backoff(3, 13);

    assertEquals(
        List.of(3L, 6L, 12L, 13L, 13L), Stream.generate(backoff::nextDelay).limit(5).toList());
    backoff.reset();
    assertEquals(3, backoff.nextDelay());
  }

  @Test
  void a_request_id_stays_valid_across_retries_but_not_for_the_next_request() {
    RetryState request = new RetryState(new RequestIdGenerator(0));
    long id = request.beginAttempt(10);

    request.retryAt(20);
    assertEquals(id, request.beginAttempt(30));
    assertTrue(request.awaitsResponse(id));
    request.complete(40);
    assertFalse(request.awaitsResponse(id));
    request.beginAttempt(50);
    assertFalse(request.awaitsResponse(id));
  }

  @Test
  void
      in_flight_requests_are_bounded_and_a_request_removed_by_a_timeout_callback_does_not_time_out_too() {
    InFlightRequests<String> calls = new InFlightRequests<>(new RequestIdGenerator(0), 2);
    calls.add("first", 10);
    long second = calls.add("second", 10).id();
    assertThrows(IllegalStateException.class, () -> calls.add("third", 10));
    List<String> ended = new ArrayList<>();

    calls.retryOrExpire(
        10, call -> {}, it -> ended.addAll(List.of(it, calls.remove(second).value())));

    assertEquals(List.of("first", "second"), ended);
    assertTrue(calls.isEmpty());
  }
}
