package io.tidemark.internal.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;

class RequestsAwaitingLeadershipTest {
  private final RequestsAwaitingLeadership held = new RequestsAwaitingLeadership();
  private final List<String> handled = new ArrayList<>();

  private void arrive(String connection, String name, LongPredicate... awaited) {
    held.runOrEnqueue(
        connection,
        new RequestsAwaitingLeadership.Request(
            new ArrayDeque<>(List.of(awaited)), 100, () -> handled.add(name)));
  }

  @Test
  void a_request_waits_for_all_its_partitions_and_only_other_connections_overtake_it() {
    arrive("a", "first", waited -> waited < 1, waited -> waited < 5);
    arrive("a", "second");
    arrive("b", "other");
    held.runReadyRequests(104);
    assertEquals(List.of("other"), handled);

    held.runReadyRequests(105);
    assertEquals(List.of("other", "first", "second"), handled);
    assertTrue(held.isEmpty());
  }

  @Test
  void waiting_requests_are_handled_at_once_when_their_connection_closes() {
    arrive("a", "first", waited -> true);
    held.handleConnectionClosed("a");

    assertEquals(List.of("first"), handled);
    assertTrue(held.isEmpty());
  }

  @Test
  void a_connections_close_action_is_deferred_until_its_waiting_requests_are_handled() {
    arrive("a", "first", waited -> waited < 5);
    assertTrue(held.runAfterQueuedRequests("a", () -> handled.add("end")));
    assertFalse(held.runAfterQueuedRequests("b", () -> handled.add("other")));
    held.runReadyRequests(104);
    assertEquals(List.of(), handled);

    held.runReadyRequests(105);
    assertEquals(List.of("first", "end"), handled);
  }
}
