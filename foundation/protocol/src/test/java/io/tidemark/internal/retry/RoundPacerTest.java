package io.tidemark.internal.retry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class RoundPacerTest {
  private static final long US = 1_000;
  private static final long MS = 1_000_000;

  private final RoundPacer pacer = new RoundPacer(RoundPacerSettings.DEFAULT);
  private long now;

  /** Returns how long its calls have waited. */
  private long round(int calls, long nanos) {
    long arrived = now;
    if (!pacer.tryStart(calls, false, now)) {
      now = pacer.nextDeadline(now);
      assertTrue(pacer.tryStart(calls, false, now));
    }
    long started = now;
    now += nanos;
    pacer.completeRound(started, calls, 0, now);
    return started - arrived;
  }

  @Test
  void a_round_waits_until_it_has_as_many_requests_as_the_previous_round() {
    round(100, 500 * US);
    assertFalse(pacer.tryStart(99, false, now));
    assertTrue(pacer.tryStart(100, false, now));
  }

  @Test
  void a_round_starts_immediately_after_a_small_round_or_an_idle_period() {
    round(7, MS);
    assertEquals(0, round(1, MS));
    round(100, MS);
    now += 6 * MS;
    assertEquals(0, round(1, MS));
  }

  @Test
  void rounds_rarely_linger_if_the_expected_requests_keep_failing_to_arrive() {
    int waits = 0;
    for (int i = 0; i < 1_000; i++) {
      round(100, 20 * MS);
      long waited = round(1, 20 * MS);
      assertThat(waited).isLessThanOrEqualTo(AdaptiveLinger.MAX_LINGER_NANOS);
      waits += waited > 0 ? 1 : 0;
    }
    assertThat(waits).as(waits + " waits").isLessThan(20);
  }

  @Test
  void on_a_fast_network_only_a_full_round_may_overlap_the_round_in_flight() {
    round(1, 500 * US);
    assertTrue(pacer.tryStart(1, false, now));
    assertFalse(pacer.tryStart(999, false, now + MS));
    assertTrue(pacer.tryStart(1_000, false, now + MS));
    assertFalse(pacer.tryStart(1_000, true, now + MS));
  }

  @Test
  void a_slow_round_with_a_fast_latency_probe_is_not_mistaken_for_a_slow_network() {
    round(1, 6 * MS);
    pacer.recordProbe(now - 1_200 * US, now);
    assertTrue(pacer.tryStart(1, false, now));
    assertFalse(pacer.tryStart(100, false, now + 5 * MS));
  }

  @Test
  void on_a_slow_network_rounds_overlap_up_to_the_limit() {
    round(1, 20 * MS);
    int started = 0;
    for (long at = now; at < now + 100 * MS; at += 10 * US) {
      started += pacer.tryStart(1, false, at) ? 1 : 0;
    }
    assertEquals(RoundPacerSettings.DEFAULT.maxRounds(), started);
  }

  @Test
  void the_pacer_detects_that_the_network_becomes_slow_and_then_fast_again() {
    round(1, 500 * US);
    while (now < 10_100 * MS) {
      round(1, 20 * MS);
    }
    assertTrue(pacer.isNetworkSlow());
    pacer.recordProbe(now - 200 * US, now);
    assertFalse(pacer.isNetworkSlow());
  }
}
