package io.tidemark.client.internal.core.session;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;

class AdmissionControlTest {
  private static final long MS = 1_000_000;
  private static final long TIMEOUT = 60_000 * MS;

  /** Each 10 ms, two calls arrive and one is answered. */
  private static boolean refusesGrowingQueue(IntUnaryOperator inAllQueues) {
    AdmissionControl admission = new AdmissionControl(true);
    long now = 0;
    for (int queued = 0; queued < 1_000; queued++, now += 10 * MS) {
      admission.arrived(queued, inAllQueues.applyAsInt(queued));
      admission.arrived(queued + 1, inAllQueues.applyAsInt(queued + 1));
      admission.answered(now / 2, 10 * MS, now);
    }
    return admission.refuses(1_000, now + TIMEOUT, TIMEOUT, now);
  }

  @Test
  void a_fixed_number_of_calls_may_collect_at_the_slowest_partition() {
    assertFalse(refusesGrowingQueue(queued -> 4_000));
  }

  @Test
  void many_calls_that_wait_elsewhere_hide_no_overload() {
    assertTrue(refusesGrowingQueue(queued -> 20_000 + queued));
  }
}
