package io.tidemark.client.internal.session;

import static io.tidemark.client.internal.session.SubmissionQueue.MAX_DEFERRED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When a caller has to wake the actor. */
class SubmissionQueueTest {
  private final SubmissionQueue<String> queue = new SubmissionQueue<>(rejected -> {});
  private final List<String> drained = new ArrayList<>();

  @Test
  void deferred_operations_arrive_with_the_next_drain_which_ends_the_deferral() {
    queue.deferUntilNextDrain();
    assertFalse(queue.add("first", /* isDeferrable= */ true));

    queue.drain(10, drained::add);

    assertEquals(List.of("first"), drained);
    assertTrue(queue.add("second", /* isDeferrable= */ true));
  }

  @Test
  void an_operation_that_is_not_deferrable_wakes_the_actor() {
    queue.deferUntilNextDrain();

    assertTrue(queue.add("query", /* isDeferrable= */ false));
  }

  @Test
  void many_deferred_operations_wake_the_actor_once() {
    queue.deferUntilNextDrain();
    for (int i = 1; i < MAX_DEFERRED; i++) {
      assertFalse(queue.add("command", /* isDeferrable= */ true));
    }

    assertTrue(queue.add("command", /* isDeferrable= */ true));
    assertFalse(queue.add("command", /* isDeferrable= */ true));
  }
}
