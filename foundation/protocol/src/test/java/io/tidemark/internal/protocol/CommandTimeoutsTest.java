package io.tidemark.internal.protocol;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class CommandTimeoutsTest {
  private static final long MS = 1_000_000;

  @Test
  void an_encoded_timeout_never_expires_late_and_at_most_a_sixteenth_early() {
    for (long ms = 1; ms < 480_000; ms += 1 + ms / 100) {
      long nanos = ms * MS;
      CommandTimeouts times = CommandTimeouts.of(1, it -> nanos);

      assertTrue(
          times.hasExpired(0, nanos) && times.minusElapsed(nanos).hasExpired(0, 0), ms + " ms");
      assertFalse(times.hasExpired(0, nanos * 15 / 16), ms + " ms");
    }
  }

  @Test
  void a_negative_timeout_is_already_expired_and_a_ten_minute_timeout_never_expires() {
    assertTrue(CommandTimeouts.of(1, it -> -5 * MS).hasExpired(0, 0));
    assertFalse(CommandTimeouts.of(1, it -> 600_000 * MS).hasExpired(0, Long.MAX_VALUE));
  }
}
