package io.tidemark.internal.security;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClientQuotasTest {
  private static final long SECOND = 1_000_000_000;

  private final ClientQuotas quotas =
      new ClientQuotas(
          ConfigFactory.parseString(
                  "tidemark.security.quotas.overrides = [{ principal = \"User:alice\", bytes-in = 1000 }]")
              .withFallback(ConfigFactory.defaultReference()));

  /** How many seconds the quota makes a client wait that sends 100,000 bytes after a pause. */
  private static long secondsFor(PrincipalQuota quota, long day) {
    long now = System.nanoTime() + day * 86_400 * SECOND;
    QuotaPacer writes = quota.newWritePacer();
    writes.record(100_000, now);
    return writes.delayNanos(now) / SECOND;
  }

  @Test
  void a_rate_that_is_set_at_run_time_applies_to_open_connections_until_it_is_removed() {
    PrincipalQuota alice = quotas.quotaOf("User:alice");
    PrincipalQuota bob = quotas.quotaOf("User:bob");

    quotas.setDynamicRates(Map.of("", Map.of(ClientQuotas.BYTES_IN, "10000")));
    assertEquals(List.of(99L, 9L), List.of(secondsFor(alice, 1), secondsFor(bob, 1)));
    quotas.setDynamicRates(Map.of("alice", Map.of(ClientQuotas.BYTES_IN, "20000")));
    assertEquals(List.of(4L, 0L), List.of(secondsFor(alice, 2), secondsFor(bob, 2)));
    quotas.setDynamicRates(Map.of());
    assertEquals(99, secondsFor(alice, 3));
  }
}
