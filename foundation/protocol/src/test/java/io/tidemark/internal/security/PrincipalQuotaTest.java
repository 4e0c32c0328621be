package io.tidemark.internal.security;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PrincipalQuotaTest {
  private static final long SECOND = 1_000_000_000;

  private final PrincipalQuota quota =
      new PrincipalQuota(
          new PrincipalQuota.Rates(/* bytesIn= */ 1_000, /* bytesOut= */ 100, /* requests= */ 10),
          0);

  private final QuotaPacer writes = quota.newWritePacer();
  private final QuotaPacer reads = quota.newReadPacer();

  @Test
  void each_quota_delays_only_its_own_kind_of_request() {
    IntStream.range(0, 20).forEach(i -> quota.recordRequest(0));
    writes.record(3_000, 0);
    reads.record(400, 0);

    assertEquals(SECOND, quota.requestDelayNanos(0));
    assertEquals(2 * SECOND, writes.delayNanos(0));
    assertEquals(3 * SECOND, reads.delayNanos(0));
    assertEquals(0, reads.delayNanos(3 * SECOND));
  }

  @Test
  void an_idle_client_accumulates_at_most_one_second_of_quota() {
    writes.record(2_000, 100 * SECOND);
    assertEquals(SECOND, writes.delayNanos(100 * SECOND));
  }

  @Test
  void connections_share_the_rate_but_do_not_lengthen_each_others_delays() {
    QuotaPacer other = quota.newWritePacer();
    writes.record(3_000, 0);
    other.record(5_000, 0);

    assertEquals(2 * SECOND, writes.delayNanos(0));
    assertEquals(7 * SECOND, other.delayNanos(0));
  }

  @Test
  void a_new_connection_waits_for_earlier_usage_for_at_most_ten_seconds() {
    writes.record(3_000, 0);
    assertEquals(2 * SECOND, quota.newWritePacer().delayNanos(0));
    writes.record(100_000, 0);
    assertEquals(10 * SECOND, quota.newWritePacer().delayNanos(0));
  }

  @Test
  void removing_a_rate_ends_its_delays_and_its_limit_on_fetches() {
    reads.record(400, 0);
    assertEquals(25, reads.capFetchBytes(5_000, /* fetches= */ 4));

    quota.updateByteRates(new PrincipalQuota.Rates(0, 0, 0), 0);

    assertEquals(0, reads.delayNanos(0));
    assertEquals(5_000, reads.capFetchBytes(5_000, /* fetches= */ 4));
  }
}
