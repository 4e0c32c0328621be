package io.tidemark.internal.kafka;

import static io.tidemark.internal.kafka.RequestArrivalGracePeriod.GRACE_NANOS;
import static io.tidemark.internal.kafka.RequestArrivalGracePeriod.STRICT_NANOS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class RequestArrivalGracePeriodTest {
  private static final int BYTES = 1 << 20;
  private final RequestArrivalGracePeriod arriving = new RequestArrivalGracePeriod();

  @Test
  void each_ordinary_request_gets_time_to_arrive() {
    assertEquals(0, arriving.hoardedBytes("a", BYTES, true, 0));
    arriving.arrived("a");

    assertEquals(0, arriving.hoardedBytes("a", BYTES, true, 2 * GRACE_NANOS));
    assertEquals(3 * BYTES, arriving.hoardedBytes("b", 3 * BYTES, true, 2 * GRACE_NANOS));
  }

  @Test
  void after_a_late_request_the_next_ones_count_at_once() {
    arriving.hoardedBytes("a", BYTES, true, 0);

    assertEquals(BYTES, arriving.hoardedBytes("a", BYTES, true, GRACE_NANOS + 1));
    assertEquals(BYTES, arriving.hoardedBytes("b", BYTES, true, GRACE_NANOS + 1));
    assertEquals(0, arriving.hoardedBytes("c", BYTES, true, 2 * STRICT_NANOS));
  }

  @Test
  void a_hoarder_gains_no_time_with_a_new_connection() {
    arriving.hoardedBytes("a", BYTES, true, 0);
    arriving.closed("a", 1);

    assertEquals(BYTES, arriving.hoardedBytes("b", BYTES, true, 2));
  }
}
