package io.tidemark.internal.replication.throttle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class TokenBucketTest {
  private static final long SECOND = 1_000_000_000;
  private static final long START = 7 * SECOND;

  private final TokenBucket bucket = new TokenBucket(1_000);

  private void assertOpensAfter(long nanos, long now) {
    long opens = bucket.opensAt(now);
    assertThat(opens)
        .as(() -> "opens at " + opens)
        .isGreaterThan(now + nanos - 2)
        .isLessThanOrEqualTo(now + nanos + 2);
  }

  @Test
  void the_bucket_allows_a_burst_of_one_second() {
    bucket.take(999, START);

    assertEquals(START, bucket.opensAt(START));
    bucket.take(1, START);
    assertThat(bucket.opensAt(START)).isGreaterThan(START);
  }

  @Test
  void an_overdraft_is_repaid_before_more_bytes_pass() {
    bucket.take(3_000, START);

    assertOpensAfter(2 * SECOND, START);
    assertOpensAfter(SECOND, START + SECOND);
    long later = START + 2 * SECOND + 2_000_000;
    assertEquals(later, bucket.opensAt(later));
  }

  @Test
  void the_bucket_holds_at_most_one_second_of_tokens() {
    bucket.take(1, START);
    long later = START + 3_600 * SECOND;

    bucket.take(1_500, later);

    assertOpensAfter(SECOND / 2, later);
  }

  @Test
  void long_term_throughput_matches_the_configured_rate() {
    long now = START;
    long passed = 0;
    while (now < START + 100 * SECOND) {
      now = Math.max(now, bucket.opensAt(now));
      bucket.take(70, now);
      passed += 70;
    }

    assertThat(passed).as("passed " + passed).isGreaterThan(99_000).isLessThan(102_000);
  }

  @Test
  void a_backward_clock_jump_adds_no_tokens() {
    bucket.take(2_000, START);

    assertOpensAfter(SECOND, START - 5 * SECOND);
    assertOpensAfter(SECOND, START);
  }

  @Test
  void a_rate_of_zero_means_unlimited() {
    TokenBucket open = new TokenBucket(0);
    open.take(Long.MAX_VALUE, START);

    assertEquals(START, open.opensAt(START));
  }
}
