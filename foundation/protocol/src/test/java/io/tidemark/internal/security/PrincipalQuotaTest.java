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

  @Test
  void the_most_exceeded_quota_determines_the_throttle_time() {
    IntStream.range(0, 20).forEach(i -> quota.recordRequest(0, 0));
    assertEquals(SECOND, quota.throttleNanos(0));
    quota.recordRequest(3_000, 0);
    assertEquals(2 * SECOND, quota.throttleNanos(0));
    quota.recordResponse(400, 0);
    assertEquals(3 * SECOND, quota.throttleNanos(0));
    assertEquals(0, quota.throttleNanos(3 * SECOND));
  }

  @Test
  void an_idle_client_accumulates_at_most_one_second_of_quota() {
    quota.recordRequest(2_000, 100 * SECOND);

    assertEquals(SECOND, quota.throttleNanos(100 * SECOND));
  }
}
