package io.tidemark.recipes;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class LockClaimStageTest {
  private final FencedLock lock = new FencedLock("a", null);
  private final CompletableFuture<Long> impatient =
      lock.releaseIfAbandoned(lock.granted).toCompletableFuture();

  private void grantAfterTimeOut() {
    assertThrows(TimeoutException.class, () -> impatient.get(1, NANOSECONDS));
    lock.granted.complete(7L);
  }

  @Test
  void a_lock_claim_with_a_waiting_callback_is_not_abandoned_when_another_wait_times_out() {
    lock.releaseIfAbandoned(lock.granted).thenRun(() -> {});

    grantAfterTimeOut();

    assertFalse(lock.isAbandoned.get());
  }

  @Test
  void a_lock_granted_after_a_timed_out_wait_is_abandoned_until_the_caller_reads_the_token() {
    grantAfterTimeOut();
    assertTrue(lock.isAbandoned.get());

    assertEquals(7, impatient.getNow(0L));
    assertFalse(lock.isAbandoned.get());
  }
}
