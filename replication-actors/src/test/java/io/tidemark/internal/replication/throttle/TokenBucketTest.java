package io.tidemark.internal.replication.throttle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class TokenBucketTest {
  private static final long SECOND = 1_000_000_000;
  private static final long START = 7 * SECOND;

  private final TokenBucket bucket = new TokenBucket(1_000);

  private void assertOpensAfter(long nanos, long now) {
    long opens = bucket.availableAtNanos(now);
    assertThat(opens)
        .as(() -> "opens at " + opens)
        .isGreaterThan(now + nanos - 2)
        .isLessThanOrEqualTo(now + nanos + 2);
  }

  @Test
  void the_bucket_allows_a_burst_of_one_second() {
    bucket.consume(999, START);

    assertEquals(START, bucket.availableAtNanos(START));
    bucket.consume(1, START);
    assertThat(bucket.availableAtNanos(START)).isGreaterThan(START);
  }

  @Test
  void an_overdraft_is_repaid_before_more_bytes_pass() {
    bucket.consume(3_000, START);

    assertOpensAfter(2 * SECOND, START);
    assertOpensAfter(SECOND, START + SECOND);
    long later = START + 2 * SECOND + 2_000_000;
    assertEquals(later, bucket.availableAtNanos(later));
  }

  @Test
  void the_bucket_holds_at_most_one_second_of_tokens() {
    bucket.consume(1, START);
    long later = START + 3_600 * SECOND;

    bucket.consume(1_500, later);

    assertOpensAfter(SECOND / 2, later);
  }

  @Test
  void long_term_throughput_matches_the_configured_rate() {
    long now = START;
    long passed = 0;
    while (now < START + 100 * SECOND) {
      now = Math.max(now, bucket.availableAtNanos(now));
      bucket.consume(70, now);
      passed += 70;
    }

    assertThat(passed).as("passed " + passed).isGreaterThan(99_000).isLessThan(102_000);
  }

  @Test
  void a_backward_clock_jump_adds_no_tokens() {
    bucket.consume(2_000, START);

    assertOpensAfter(SECOND, START - 5 * SECOND);
    assertOpensAfter(SECOND, START);
  }

  @Test
  void a_rate_of_zero_means_unlimited() {
    TokenBucket open = new TokenBucket(0);
    open.consume(Long.MAX_VALUE, START);

    assertEquals(START, open.availableAtNanos(START));
  }
}
