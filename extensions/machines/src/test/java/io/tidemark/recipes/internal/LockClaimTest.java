package io.tidemark.recipes.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.recipes.internal.LockClaim.Phase;
import org.junit.jupiter.api.Test;

class LockClaimTest {
  private static final long SECOND = 1_000_000_000;

  private final LockClaim attempt =
      new LockClaim(new LockMachine.Acquire("a", 4_000, false), SECOND);
  private long now;

  private void respondAfter(int seconds, long token) {
    assertTrue(attempt.poll(now).isPresent());
    now += seconds * SECOND;
    attempt.handleReply(token, now);
  }

  @Test
  void try_acquire_retries_after_one_expired_grant_and_gets_the_lock() {
    respondAfter(5, 7);
    respondAfter(1, 7);

    assertEquals(Phase.HELD, attempt.phase());
  }

  @Test
  void try_acquire_fails_as_too_slow_if_two_grants_have_expired_on_arrival() {
    respondAfter(5, 7);
    respondAfter(5, 7);

    assertEquals(Phase.ENDED, attempt.phase());
    assertTrue(attempt.hasTooManyLateGrants() && attempt.mayBeQueued());
  }

  @Test
  void try_acquire_gives_up_without_a_retry_if_the_lock_is_held() {
    respondAfter(5, LockMachine.NO_TOKEN);

    assertEquals(Phase.ENDED, attempt.phase());
    assertFalse(attempt.hasTooManyLateGrants() || attempt.mayBeQueued());
  }
}
