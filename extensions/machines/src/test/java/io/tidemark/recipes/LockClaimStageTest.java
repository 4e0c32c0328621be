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
      lock.awaited(lock.granted).toCompletableFuture();

  private void grantAfterTimeOut() {
    assertThrows(TimeoutException.class, () -> impatient.get(1, NANOSECONDS));
    lock.granted.complete(7L);
  }

  @Test
  void work_keeps_its_claim_when_another_wait_has_timed_out() {
    lock.awaited(lock.granted).thenRun(() -> {});

    grantAfterTimeOut();

    assertFalse(lock.isAbandoned.get());
  }

  @Test
  void a_late_grant_is_abandoned_until_somebody_takes_it() {
    grantAfterTimeOut();
    assertTrue(lock.isAbandoned.get());

    assertEquals(7, impatient.getNow(0L));
    assertFalse(lock.isAbandoned.get());
  }
}
