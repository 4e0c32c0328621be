package io.tidemark.client.internal.core.session;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;

class AdmissionControlTest {
  private static final long MS = 1_000_000;
  private static final long TIMEOUT = 60_000 * MS;

  /** Each 10 ms, two calls arrive and one is answered. */
  private static boolean rejectsGrowingQueue(IntUnaryOperator inAllQueues) {
    AdmissionControl admission = new AdmissionControl(true);
    long now = 0;
    for (int queued = 0; queued < 1_000; queued++, now += 10 * MS) {
      admission.recordArrival(queued, inAllQueues.applyAsInt(queued));
      admission.recordArrival(queued + 1, inAllQueues.applyAsInt(queued + 1));
      admission.recordReply(now / 2, 10 * MS, now);
    }
    return admission.shouldReject(1_000, now + TIMEOUT, TIMEOUT, now);
  }

  @Test
  void
      a_growing_partition_queue_is_not_treated_as_overload_while_the_total_of_queued_requests_is_constant() {
    assertFalse(rejectsGrowingQueue(queued -> 4_000));
  }

  @Test
  void a_growing_partition_queue_rejects_requests_when_an_already_large_total_grows_with_it() {
    assertTrue(rejectsGrowingQueue(queued -> 20_000 + queued));
  }
}
