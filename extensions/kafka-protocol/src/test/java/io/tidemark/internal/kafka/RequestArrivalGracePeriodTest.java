package io.tidemark.internal.kafka;

import static io.tidemark.internal.kafka.RequestArrivalGracePeriod.GRACE_NANOS;
import static io.tidemark.internal.kafka.RequestArrivalGracePeriod.SUSPENSION_NANOS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class RequestArrivalGracePeriodTest {
  private static final int BYTES = 1 << 20;
  private final RequestArrivalGracePeriod arriving = new RequestArrivalGracePeriod();

  @Test
  void a_partly_received_request_gets_a_grace_period_unless_it_is_very_large() {
    assertEquals(0, arriving.chargeableBytes("a", BYTES, true, 0));
    arriving.handleRequestReceived("a");

    assertEquals(0, arriving.chargeableBytes("a", BYTES, true, 2 * GRACE_NANOS));
    assertEquals(3 * BYTES, arriving.chargeableBytes("b", 3 * BYTES, true, 2 * GRACE_NANOS));
  }

  @Test
  void
      after_one_request_exceeds_its_grace_period_other_connections_temporarily_get_no_grace_period() {
    arriving.chargeableBytes("a", BYTES, true, 0);

    assertEquals(BYTES, arriving.chargeableBytes("a", BYTES, true, GRACE_NANOS + 1));
    assertEquals(BYTES, arriving.chargeableBytes("b", BYTES, true, GRACE_NANOS + 1));
    assertEquals(0, arriving.chargeableBytes("c", BYTES, true, 2 * SUSPENSION_NANOS));
  }

  @Test
  void closing_a_connection_mid_request_denies_the_next_connection_a_grace_period() {
    arriving.chargeableBytes("a", BYTES, true, 0);
    arriving.handleConnectionClosed("a", 1);

    assertEquals(BYTES, arriving.chargeableBytes("b", BYTES, true, 2));
  }
}
