package io.tidemark.entities;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The entities together answer one call in each virtual millisecond. */
class EntityRequestQueueTest {
  private static final long MS = 1_000_000;

  private final EntityRequestQueue queue = new EntityRequestQueue();
  private final Deque<EntityRequestQueue.Call> mailboxes = new ArrayDeque<>();
  private final List<String> refusals = new ArrayList<>();
  private final Set<EntityRequestQueue.Call> open = new LinkedHashSet<>();
  private long now;
  private int made;
  private int handlerMs = 1;
  private int inTime;

  /** The way to the entities, which is no queue. */
  private int delayMs;

  private final Map<EntityRequestQueue.Call, Long> arrivals = new HashMap<>();

  private void call(String id, int timeoutMs) {
    made++;
    queue.add(
        new EntityRequestQueue.Call(id, timeoutMs * MS, now) {
          @Override
          void start() {
            open.add(this);
            if (!id.startsWith("down")) {
              mailboxes.add(this);
              arrivals.put(this, now + delayMs * MS);
            }
          }

          @Override
          void refuse(ErrorCode error, String reason) {
            refusals.add(id.replaceAll("\\d", "") + " " + error);
          }
        },
        now);
  }

  private void run(int millis, int callsEach, Runnable call) {
    for (int i = 0; i < millis; i++) {
      for (int j = 0; j < callsEach; j++) {
        call.run();
      }
      now += MS;
      boolean hasArrived = arrivals.getOrDefault(mailboxes.peek(), now) <= now;
      EntityRequestQueue.Call next =
          hasArrived && now / MS % handlerMs == 0 ? mailboxes.poll() : null;
      if (open.remove(next)) {
        inTime += now < next.deadline ? 1 : 0;
        queue.ended(next, now);
      }
      if (now % (50 * MS) == 0) {
        for (var late : open.stream().filter(it -> now >= it.deadline).toList()) {
          open.remove(late);
          queue.ended(late, now);
        }
        queue.timePassed(now);
      }
    }
  }

  private void pass(int millis) {
    run(millis, 0, () -> {});
  }

  @ParameterizedTest
  @CsvSource({"2, 1, 2000", "10, 100, 2000", "2, 100000, 60000"})
  void each_call_is_answered_in_time_or_refused(int factor, int entities, int timeoutMs) {
    run(6_000, factor, () -> call("e" + made % entities, timeoutMs));
    pass(1_500);

    assertThat(inTime).as(inTime + " answers").isGreaterThanOrEqualTo(6_000);
    assertEquals(made, inTime + refusals.size());
    assertEquals(Set.of("e OVERLOADED"), Set.copyOf(refusals));
  }

  @Test
  void it_sends_fewer_calls_when_the_entities_become_slow() {
    run(2_000, 2, () -> call("e" + made, 2_000));
    handlerMs = 20;
    run(10_000, 1, () -> call("e" + made, 2_000));
    inTime = 0;

    run(4_000, 1, () -> call("e" + made, 2_000));

    assertThat(inTime).as(inTime + " of 200 answers were in time").isGreaterThanOrEqualTo(160);
  }

  @Test
  void the_entities_stay_busy_when_load_makes_each_answer_slower() {
    run(1_000, 1, () -> call("e" + made, 2_000));
    delayMs = 180;
    inTime = 0;
    run(10_000, 2, () -> call("e" + made, 2_000));

    assertThat(inTime).as(inTime + " of 10000 answers were in time").isGreaterThanOrEqualTo(8_500);
  }

  @Test
  void a_burst_that_fits_into_its_time_is_answered() {
    run(1_000, 8, () -> call("e" + made % 100, 10_000));
    pass(8_000);

    assertEquals(8_000, inTime);
  }

  @Test
  void an_overloaded_entity_costs_the_others_no_call() {
    run(6_000, 5, () -> call(made % 10 == 0 ? "cold" + made : "hot", 2_000));

    assertEquals(Set.of("hot OVERLOADED"), Set.copyOf(refusals));
  }

  @Test
  void unavailable_entities_are_no_overload_and_do_not_stop_the_others() {
    run(8_000, 1, () -> call(made % 2 == 0 ? "up" + made : "down" + made % 20, 5_000));
    pass(10);

    assertEquals(4_000, inTime);
    assertTrue(refusals.stream().allMatch("down REQUEST_TIMED_OUT"::equals));
  }
}
